# SPDX-License-Identifier: Apache-2.0
"""A mock of a cloud on one loopback port: S3, STS, a container's agent and instance metadata.

It checks signatures and the expiry of the keys that it has issued. Its buckets exist when they are
named, and have Object Lock, so an upload needs Content-MD5. It takes no upload in parts.
"""

import base64
import hashlib
import hmac
import http.server
import json
import re
import threading
import time
from urllib.parse import parse_qsl, unquote
from xml.sax.saxutils import escape

STATIC = ("STATICKEYID", "static-secret-of-the-test")
IDENTITY_TOKEN = "header.identity-of-the-pod.signature"
AGENT_TOKEN = "token-of-the-container"
METADATA_TOKEN = "token-of-the-metadata-session"
ROLES_PATH = "/latest/meta-data/iam/security-credentials/"


class Refusal(Exception):
    """Its arguments are the status, the code and the message."""


def timestamp(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class Cloud(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.lock = threading.Lock()
        self.objects = {}  # by bucket and key
        self.keys = {STATIC[0]: {"secret": STATIC[1], "token": None, "who": "static"}}
        self.lifetime_s = 3600
        self.has_object_lock = True
        self.signers = []  # the id of the key of each request to S3
        self.hosts = set()  # of these requests
        self.refusals = []  # for the next of them
        self.expired_count = 0
        self.metadata_count = 0

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.02,)).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def issue(self, who):
        name = f"ISSUEDKEY{len(self.keys):04}"
        key = self.keys[name] = {"secret": f"secret/of+{name}", "token": f"session/of+{name}",
                                 "who": who, "expiry": int(time.time()) + self.lifetime_s}
        return {"AccessKeyId": name, "SecretAccessKey": key["secret"], "Token": key["token"],
                "SessionToken": key["token"], "Expiration": timestamp(key["expiry"])}

    def users(self):
        """Who has signed requests to S3 since the last call."""
        with self.lock:
            signers, self.signers = self.signers, []
        return {self.keys[name]["who"] for name in signers}

    def secrets(self):
        found = [IDENTITY_TOKEN, AGENT_TOKEN, METADATA_TOKEN]
        for name, key in self.keys.items():
            found += [name, key["secret"], key["token"] or name]
        return found


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def respond(self):
        self.body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.route, _, self.query = self.path.partition("?")
        self.extra = {}
        try:
            with self.server.lock:
                status, content = self.dispatch()
        except Refusal as refusal:
            status, code, message = refusal.args
            content = (f"<Error><Code>{code}</Code><Message>{escape(message)}</Message>"
                       "<RequestId>REQUEST1</RequestId></Error>")
        content = content if isinstance(content, bytes) else content.encode()
        self.send_response(status)
        for name, value in {**self.extra, "content-length": len(content)}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = respond

    def dispatch(self):
        if self.route == "/agent":
            if self.headers["authorization"] != AGENT_TOKEN:
                raise Refusal(401, "Unauthorized", "Wrong token")
            return 200, json.dumps(self.server.issue("container"))
        if self.route.startswith("/latest/"):
            return self.metadata()
        return self.sts() if self.route == "/sts/" else self.s3()

    def metadata(self):
        self.server.metadata_count += 1
        if (self.command, self.route) == ("PUT", "/latest/api/token"):
            return 200, METADATA_TOKEN
        if self.headers["x-aws-ec2-metadata-token"] != METADATA_TOKEN:
            return 401, ""
        if self.route == ROLES_PATH + "machine":
            return 200, json.dumps(self.server.issue("instance"))
        return 200, "machine"

    def signer(self, service):
        name, scope, names, signature = re.fullmatch(
            r"AWS4-HMAC-SHA256 Credential=(\w+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)",
            self.headers["authorization"]).groups()
        key = self.server.keys.get(name)
        if key is None or key["token"] != self.headers["x-amz-security-token"]:
            raise Refusal(403, "InvalidAccessKeyId", f"Nobody has the key {name}.")
        if time.time() >= key.get("expiry", float("inf")):
            self.server.expired_count += 1
            raise Refusal(400, "ExpiredToken", f"The token {key['token']} has expired.")
        text = "\n".join([self.command, self.route, self.query,
                          *(f"{n}:{self.headers[n]}" for n in sorted(names.split(";"))), "", names,
                          hashlib.sha256(self.body).hexdigest()])
        text = (f"AWS4-HMAC-SHA256\n{self.headers['x-amz-date']}\n{scope}\n"
                f"{hashlib.sha256(text.encode()).hexdigest()}")
        digest = f"AWS4{key['secret']}".encode()
        for step in [scope[:8], "us-east-1", service, "aws4_request", text]:
            digest = hmac.digest(digest, step.encode(), "sha256")
        if digest.hex() != signature:
            raise Refusal(403, "SignatureDoesNotMatch", "The signature is wrong.")
        return name

    def sts(self):
        form = dict(parse_qsl(self.body.decode()))
        if form["Action"] == "AssumeRole":
            caller = self.server.keys[self.signer("sts")]["who"]
        elif form["WebIdentityToken"] == IDENTITY_TOKEN:
            caller = "identity"
        else:
            raise Refusal(400, "InvalidIdentityToken", f"{form['WebIdentityToken']} is too old.")
        keys = self.server.issue(f"{caller} as {form['RoleArn']}")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in keys.items())
        return 200, f"<Response><Result><Credentials>{fields}</Credentials></Result></Response>"

    def s3(self):
        self.server.signers.append(self.signer("s3"))
        host = self.headers["host"].rpartition(":")[0]
        self.server.hosts.add(host)
        if self.server.refusals:
            raise self.server.refusals.pop()
        path = unquote(self.route).removeprefix("/below")
        if host.endswith(".localhost"):
            path = f"/{host.removesuffix('.localhost')}{path}"
        bucket, _, key = path[1:].partition("/")
        objects = self.server.objects.setdefault(bucket, {})
        if not key:
            return 200, self.listing(objects, dict(parse_qsl(self.query)))
        if self.command == "DELETE":
            objects.pop(key, None)
            return 204, ""
        if self.command == "PUT":
            checksum = base64.b64encode(hashlib.md5(self.body).digest()).decode()
            if self.server.has_object_lock and self.headers["content-md5"] != checksum:
                raise Refusal(400, "InvalidRequest", "Object Lock needs Content-MD5.")
            objects[key] = (self.body, time.time())
        if key not in objects:  # as for keys that may list only below a prefix
            raise Refusal(403, "AccessDenied", "Access Denied")
        content = objects[key][0]
        self.extra["etag"] = hashlib.md5(content).hexdigest()
        return (200, "") if self.command == "PUT" else self.piece(content)

    def piece(self, content):
        first, last = map(int, self.headers["range"].removeprefix("bytes=").split("-"))
        if first >= len(content):
            raise Refusal(416, "InvalidRange", "")
        last = min(last, len(content) - 1)
        self.extra["content-range"] = f"bytes {first}-{last}/{len(content)}"
        return 206, content[first:last + 1]

    def listing(self, objects, query):
        prefix = query.get("prefix", "")
        entries = {}
        for key in sorted(key for key in objects if key.startswith(prefix)):
            name, slash, _ = key[len(prefix):].partition("/")
            if slash and "delimiter" in query:
                entries[name + slash] = (f"<CommonPrefixes><Prefix>{escape(prefix + name)}/"
                                         "</Prefix></CommonPrefixes>")
            else:
                entries[key] = (f"<Contents><Key>{escape(key)}</Key><Size>{len(objects[key][0])}"
                                f"</Size><LastModified>{timestamp(objects[key][1])}"
                                "</LastModified></Contents>")
        return f"<ListBucketResult>{''.join(entries.values())}</ListBucketResult>"
