# The continuous backup of the cluster in kvstore.yaml. See docs/operations/kubernetes.md.
apiVersion: apps/v1
kind: Deployment
metadata: { name: kvstore-backup }
spec:
  # A destination has one writer. The nodes keep their logs while the pod is replaced.
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: { app: kvstore-backup } }
  template:
    metadata: { labels: { app: kvstore-backup } }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      # With the container's security context, this meets the Pod Security level "restricted".
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: backup
          image: kvstore
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          command: [kv, backup, "s3://my-bucket/kvstore", --follow, --keep, 7d]
          env:
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            # It needs this node only to start.
            - { name: KV_NODE, value: "https://kvstore-0.kvstore.$(NAMESPACE).svc:8080" }
            - { name: KV_PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_CA, value: /tls/ca.pem }
          # AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for storage other than Amazon's, AWS_ENDPOINT_URL_S3.
          envFrom: [{ secretRef: { name: kvstore-backup } }]
          resources: { requests: { cpu: 100m, memory: 512Mi }, limits: { memory: 512Mi } }
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: tls, secret: { secretName: kvstore-tls, items: [{ key: ca.pem, path: ca.pem }] } }
