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
      containers:
        - name: backup
          image: kvstore
          # It needs the named node only to start.
          command: [kv, backup, "s3://my-bucket/kvstore", --follow, --keep, 7d, --node, "https://kvstore-0.kvstore:8080"]
          env:
            - { name: KV_PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_CA, value: /tls/ca.pem }
          # AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for storage other than Amazon's, AWS_ENDPOINT_URL_S3.
          envFrom: [{ secretRef: { name: kvstore-backup } }]
          resources: { requests: { cpu: 100m, memory: 512Mi }, limits: { memory: 512Mi } }
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - { name: tls, secret: { secretName: kvstore-tls, items: [{ key: ca.pem, path: ca.pem }] } }
