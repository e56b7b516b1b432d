# SPDX-License-Identifier: Apache-2.0
# A cluster of three nodes with TLS and the user admin. The pods start only when the secrets
# tidemark-tls and tidemark-admin exist. docs/kubernetes.md explains how to create them.

# Gives each pod a stable name. The nodes must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: tidemark-nodes
  labels: &labels
    app.kubernetes.io/name: tidemark
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - {name: peer, port: 7071, targetPort: peer}
    - {name: grpc, port: 7070, targetPort: grpc}
---
# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: tidemark
  labels: &labels
    app.kubernetes.io/name: tidemark
spec:
  selector: *labels
  ports:
    - {name: grpc, port: 7070, targetPort: grpc}
    - {name: sql, port: 26257, targetPort: sql}
    - {name: http, port: 8080, targetPort: http}
---
# An eviction never takes the majority away.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tidemark
  labels: &labels
    app.kubernetes.io/name: tidemark
spec:
  maxUnavailable: 1
  selector:
    matchLabels: *labels
---
# Only the nodes may reach the peer port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tidemark
  labels: &labels
    app.kubernetes.io/name: tidemark
spec:
  podSelector:
    matchLabels: *labels
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: *labels
    # Clients: every pod of this namespace.
    - from:
        - podSelector: {}
      ports:
        - port: grpc
        - port: sql
        - port: http
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tidemark
  labels: &labels
    app.kubernetes.io/name: tidemark
spec:
  serviceName: tidemark-nodes
  replicas: 3
  # With OrderedReady the first pod would wait forever for peers that are not started.
  podManagementPolicy: Parallel
  # A rolling update would stop a pod while another is down, and ignores the disruption budget.
  # docs/kubernetes.md evicts each pod only while the cluster is healthy.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      # Longer than preStop and drain-limit (30 s) together, so that a stop is never a kill.
      terminationGracePeriodSeconds: 60
      # The services would add TIDEMARK_* variables that are not options.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: *labels
      containers:
        - name: tidemark
          image: tidemark:0.7.0
          env:
            - name: TIDEMARK_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: TIDEMARK_PEERS
              value: tidemark-0.tidemark-nodes:7071,tidemark-1.tidemark-nodes:7071,tidemark-2.tidemark-nodes:7071
            - name: TIDEMARK_ADVERTISE_PEER
              value: $(TIDEMARK_NAME).tidemark-nodes:7071
            - name: TIDEMARK_ADVERTISE_CLIENT
              value: $(TIDEMARK_NAME).tidemark-nodes.$(POD_NAMESPACE).svc:7070
            - {name: TIDEMARK_LISTEN_CLIENT, value: "0.0.0.0:7070"}
            - {name: TIDEMARK_LISTEN_PEER, value: "0.0.0.0:7071"}
            - {name: TIDEMARK_LISTEN_SQL, value: "0.0.0.0:26257"}
            - {name: TIDEMARK_LISTEN_HTTP, value: "0.0.0.0:8080"}
            # Not the root of the volume, which may hold lost+found.
            - {name: TIDEMARK_DATA_DIR, value: /var/lib/tidemark/data}
            - {name: TIDEMARK_LOG_FORMAT, value: json}
            - {name: TIDEMARK_CERTS_DIR, value: /etc/tidemark/tls}
            - {name: TIDEMARK_ADMIN_PASSWORD_FILE, value: /etc/tidemark/admin/password}
            # For RESTORE from the bucket of kubernetes-backup.yaml, once the pods have credentials.
            - {name: TIDEMARK_ALLOW_BUCKETS, value: "s3://vault/backups"}
            # For the client, as in "kubectl exec tidemark-0 -- tidemark status".
            - {name: TIDEMARK_CA_FILE, value: /etc/tidemark/tls/ca.crt}
            - {name: TIDEMARK_USER, value: admin}
            - {name: TIDEMARK_PASSWORD_FILE, value: /etc/tidemark/admin/password}
          ports:
            - {name: grpc, containerPort: 7070}
            - {name: peer, containerPort: 7071}
            - {name: sql, containerPort: 26257}
            - {name: http, containerPort: 8080}
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 3
          # Succeeds without a leader and while the node reads its logs.
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # New connections still arrive while Kubernetes takes the pod out of the service.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          resources:
            requests: {cpu: "1", memory: 4Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/tidemark}
            - {name: tls, mountPath: /etc/tidemark/tls, readOnly: true}
            - {name: admin, mountPath: /etc/tidemark/admin, readOnly: true}
      # The files belong to root and to the fsGroup. 288 is the mode 0440.
      volumes:
        - name: tls
          secret: {secretName: tidemark-tls, defaultMode: 288}
        - name: admin
          secret: {secretName: tidemark-admin, defaultMode: 288}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
