# Restores a backup into the empty cluster of kvstore.yaml. See docs/operations/kubernetes.md.
# Generated from docker/chart by eng/generate-manifests.
---
apiVersion: batch/v1
kind: Job
metadata:
  name: kvstore-restore
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
  # An upgrade or a rollback must not repeat the restore, which would bring deleted keys back. Each installation replaces the Job
  # of an earlier one, whose success would otherwise be taken for its own.
  annotations: { helm.sh/hook: post-install, helm.sh/hook-delete-policy: before-hook-creation }
spec:
  # A refused restore needs a decision, so it is not repeated.
  backoffLimit: 0
  template:
    metadata: { labels: { app: kvstore-restore } }
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      automountServiceAccountToken: false
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: tls, secret: { secretName: kvstore-tls, items: [{ key: ca.pem, path: ca.pem }] } }
      initContainers:
        - name: wait-for-nodes
          command: [kv, upgrade, --check, --accept-risk, --wait, "86400"]
          image: kvstore:0.6.0
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          env:
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: KV_NODE, value: "https://kvstore-0.kvstore.$(NAMESPACE).svc:8080" }
            - { name: KV_PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_CA, value: /tls/ca.pem }
          envFrom: [{ secretRef: { name: "kvstore-backup" } }]
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 1Gi
      containers:
        # It downloads a full backup into /tmp.
        - name: restore
          command: [kv, restore, "s3://my-bucket/kvstore"]
          image: kvstore:0.6.0
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          env:
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: KV_NODE, value: "https://kvstore-0.kvstore.$(NAMESPACE).svc:8080" }
            - { name: KV_PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_CA, value: /tls/ca.pem }
          envFrom: [{ secretRef: { name: "kvstore-backup" } }]
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 1Gi
