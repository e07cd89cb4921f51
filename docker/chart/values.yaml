# The values of the KvStore chart. docs/operations/kubernetes.md explains them with examples.

# The number of nodes. When you lower it, the removed nodes first hand over their data. It cannot go from 3 or more to 1 or 2.
replicas: 3

# The prefix of all names. The default is the release's name, followed by -kvstore unless it contains that word.
fullnameOverride: ""

image:
  repository: kvstore
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # The names of Secrets for a private registry.
  pullSecrets: []

# A node sizes itself by the memory limit. Keep the request equal to it, because pods above their request are evicted first.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# Each node's volume. Kubernetes allows no change of these after the installation.
storage:
  size: 20Gi
  # Empty: the default StorageClass.
  className: ""

# The Service NAME-clients, which always has the Redis port (6379) and the HTTP port (8080).
service:
  type: ClusterIP
  annotations: {}
  # Port 4053, for the .NET client and commands such as kv get.
  dotnet: true
  # Port 8000, for DynamoDB clients. They need an access key.
  dynamodb: false

auth:
  # A Secret with the keys "password" and "secret". Empty: the chart generates both, once.
  existingSecret: ""

tls:
  # A Secret with the keys node.pem, node.key and ca.pem. Empty: the chart generates a CA and a certificate, once.
  existingSecret: ""
  # Further DNS names for the certificate, such as that of a load balancer.
  extraNames: []
  # Admits only clients with a certificate at the Redis, HTTP and DynamoDB ports. The probes, the backup and kv in the pods then
  # present the nodes' own certificate.
  requireClientCertificates: false
  # Lets cert-manager issue and renew the certificate.
  certManager:
    enabled: false
    # An issuer that signs for this cluster alone, because every certificate that it issues may act as a node. It may be an
    # intermediate CA: the other issuers under its root are not trusted.
    # Empty: the chart creates one.
    issuerRef: {}

zones:
  # Makes each pod's zone its node's rack, so that the copies of a key are in different zones. A node's rack cannot change, so
  # set this at the installation. It creates a ClusterRole that can read Kubernetes nodes.
  enabled: false
  label: topology.kubernetes.io/zone
  # Makes these zones sites, the preferred one first: a write is then acknowledged only when two zones have stored it.
  sites: []

# A continuous backup.
backup:
  # s3://BUCKET/PREFIX, or a folder under /backups. Empty: no backup.
  destination: ""
  # How far back you can restore.
  keep: 7d
  # A Secret with AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for storage other than Amazon's, AWS_ENDPOINT_URL_S3.
  # The restore uses it too.
  envSecret: ""
  # An account with the role admin, and a Secret with its "password". Set both before you disable the account "default".
  user: default
  passwordSecret: ""
  # A PersistentVolumeClaim to mount at /backups. The restore mounts it too.
  claim: ""
  # A service account of your own, for example one with an IAM role. The restore uses it too.
  serviceAccount: ""
  resources:
    requests: { cpu: 100m, memory: 512Mi }
    limits: { memory: 512Mi }

# A Job that restores a backup into the new cluster. Only helm install runs it, and waits for it.
restore:
  # The destination of an earlier backup. Empty: no restore.
  from: ""
  # Further arguments of kv restore, such as [--at, "2026-01-31T13:32:05Z"].
  args: []
  resources:
    requests: { cpu: 100m, memory: 1Gi }
    limits: { memory: 1Gi }

# The resources of Prometheus Operator.
monitoring:
  serviceMonitor: false
  # An account with the role read, and a Secret with its "password". Set both before you disable the account "default".
  user: default
  passwordSecret: ""
  # With tls.requireClientCertificates: a Secret with a client certificate for Prometheus, in tls.crt and tls.key.
  certificateSecret: ""
  # The alerts of docs/operations/prometheus/alerts.yml, limited to this release.
  prometheusRule: false
  # The labels by which your Prometheus selects them.
  labels: {}

networkPolicy:
  # Admits only this release's pods and the clients below to the nodes.
  enabled: false
  # Entries of a NetworkPolicy's "from", for your applications and for Prometheus.
  clients: []

# Settings of the nodes, by their full names. For example: { kv-store.cluster.remove-after: 2h }.
settings: {}
extraEnv: []

# How long a deleted pod may keep running, while it hands over its data or waits for another node to return.
terminationGracePeriodSeconds: 86400

# With the containers' own settings, this meets the Pod Security level "restricted".
podSecurityContext:
  runAsNonRoot: true
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# For the nodes' pods.
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# Empty: each pod prefers a Kubernetes node that has no other.
affinity: {}
