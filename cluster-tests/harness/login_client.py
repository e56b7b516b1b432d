# SPDX-License-Identifier: Apache-2.0
"""gRPC and HTTP clients with a login, for test_login.py. They use Debian's python3-grpcio."""

import base64
import contextlib
import http.client
from typing import Any

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from client import fields, text_field
from harness import WAIT_SECONDS, Cluster, web

REFLECTION = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"


def basic(user: str, password: str) -> str:
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


class Grpc:
    """A channel to one node. A login is the value of the header, or None."""

    methods: dict[str, Any] = {}  # by name, as reflection has described them
    pool = descriptor_pool.DescriptorPool()

    def __init__(self, cluster: Cluster, node: int) -> None:
        address = cluster.clients[node]
        options = [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]
        if cluster.ca_file:
            with open(cluster.ca_file, "rb") as ca:
                credentials = grpc.ssl_channel_credentials(ca.read())
            self.channel = grpc.secure_channel(address, credentials, options)
        else:
            self.channel = grpc.insecure_channel(address, options)

    def __enter__(self) -> "Grpc":
        return self

    def __exit__(self, *_: object) -> None:
        self.channel.close()

    def send(self, path: str, request: bytes, login: str | None) -> Any:
        """Starts a call of any kind, and returns its responses."""
        metadata = [("authorization", login)] if login else []
        return self.channel.unary_stream(path)(request, timeout=WAIT_SECONDS, metadata=metadata)

    def reflect(self, request: bytes, number: int, login: str | None) -> list[bytes]:
        (answer,) = self.send(REFLECTION, request, login)
        return [value for _, value in fields(dict(fields(answer))[number])]

    def learn(self, login: str | None) -> None:
        services = [dict(fields(s))[1].decode() for s in self.reflect(text_field(7, "*"), 6, login)]
        files = {}
        for service in services:
            for data in self.reflect(text_field(4, service), 4, login):
                proto = descriptor_pb2.FileDescriptorProto.FromString(data)
                files[proto.name] = proto
        for proto in sorted(files.values(), key=lambda proto: len(proto.dependency)):
            self.pool.Add(proto)
        for service in services:
            for method in self.pool.FindServiceByName(service).methods:
                prefix = "" if service.startswith("tidemark.") else service + "/"
                self.methods[prefix + method.name] = method

    def message_class(self, descriptor: Any) -> Any:
        make = getattr(message_factory, "GetMessageClass", None)
        return (make or message_factory.MessageFactory(self.pool).GetPrototype)(descriptor)

    def start(self, name: str, login: str | None, values: dict[str, Any]) -> Any:
        method = self.methods[name]
        request = self.message_class(method.input_type)(**values)
        path = f"/{method.containing_service.full_name}/{method.name}"
        return self.send(path, request.SerializeToString(), login)

    def call(self, name: str, login: str | None, /, **values: Any) -> Any:
        """The last response."""
        *_, last = self.start(name, login, values)
        return self.message_class(self.methods[name].output_type).FromString(last)

    def code(self, name: str, login: str | None, /, **values: Any) -> str:
        return code_of(self.start(name, login, values))


def code_of(responses: Any, endless: bool = False) -> str:
    """The name of the status. The first response of an endless call counts as OK."""
    try:
        for _ in responses:
            if endless:
                responses.cancel()
                break
    except grpc.RpcError as error:
        return error.code().name
    return "OK"


def http_connect(cluster: Cluster, node: int, source: str) -> http.client.HTTPConnection:
    """Failed logins are slowed by 'source', a loopback address."""
    return web.connect(cluster.https[node], cluster.ca_file, source_address=(source, 0))


def http_send(connection: http.client.HTTPConnection, what: str, login: str | None,
              body: str) -> tuple[int, str]:
    """'what' is "GET /metrics"."""
    method, path = what.split(" ")
    connection.request(method, path, body or None, {"Authorization": login} if login else {})
    response = connection.getresponse()
    return response.status, response.read().decode()


def http_ask(cluster: Cluster, node: int, what: str, login: str | None = None, body: str = "",
             source: str = "127.0.0.1") -> tuple[int, str]:
    with contextlib.closing(http_connect(cluster, node, source)) as connection:
        return http_send(connection, what, login, body)
