# SPDX-License-Identifier: Apache-2.0
# Backs up the cluster of kubernetes.yaml into a bucket once a day, verifies the backups, and keeps
# seven. It needs the secret tidemark-backup. docs/kubernetes.md explains how to create it.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: tidemark-backup
  # Not the label of the nodes, which would make the services send clients to these pods.
  labels: &labels
    app.kubernetes.io/name: tidemark-backup
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # An interrupted backup resumes. The pauses between the attempts outlast its lock.
      backoffLimit: 6
      # A run that hangs must not keep the next one from starting.
      activeDeadlineSeconds: 82800
      template:
        metadata:
          labels: *labels
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: tidemark:0.7.0
              command: [tidemark, backup, "s3://vault/backups/{cluster}", --keep=7, --timeout=10m]
              env:
                - {name: TIDEMARK_ENDPOINTS, value: "tidemark:7070"}
                - {name: TIDEMARK_CA_FILE, value: /etc/tidemark/tls/ca.crt}
                - {name: TIDEMARK_TOKEN_FILE, value: /etc/tidemark/backup/token}
                # "/scratch" restores each backup there as a test. That needs disk space for all
                # rows, and the memory limit of a node.
                - {name: TIDEMARK_REHEARSE, value: ""}
                # Without that key in the secret, the pod's role is used.
                - {name: AWS_SHARED_CREDENTIALS_FILE, value: /etc/tidemark/backup/credentials}
              resources:
                requests: {cpu: 500m, memory: 512Mi}
                limits: {memory: 1Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - {name: tls, mountPath: /etc/tidemark/tls, readOnly: true}
                - {name: backup, mountPath: /etc/tidemark/backup, readOnly: true}
                - {name: scratch, mountPath: /scratch}
          # The pod does not get the nodes' key. 288 is the mode 0440.
          volumes:
            - name: tls
              secret:
                secretName: tidemark-tls
                items: [{key: ca.crt, path: ca.crt}]
            - name: backup
              secret: {secretName: tidemark-backup, defaultMode: 288}
            - {name: scratch, emptyDir: {}}
