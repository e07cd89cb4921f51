# The continuous backup of the cluster in kvstore.yaml. See docs/operations/kubernetes.md.
# Generated from docker/chart by eng/generate-manifests.
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: kvstore-backup
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
spec:
  # A destination has one writer. The nodes keep their logs while the pod is replaced.
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: { app: kvstore-backup } }
  template:
    metadata: { labels: { app: kvstore-backup } }
    spec:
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
      containers:
        - name: backup
          command: [kv, backup, "s3://my-bucket/kvstore", --follow, --keep, "7d"]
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
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 512Mi
