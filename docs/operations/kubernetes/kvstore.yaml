# A three-node KvStore cluster. Create the Secrets described in docs/operations/kubernetes.md, then: kubectl apply -f kvstore.yaml

# The Service for clients. It routes only to ready nodes.
apiVersion: v1
kind: Service
metadata: { name: kvstore-clients }
spec:
  selector: { app: kvstore }
  ports:
    - { name: redis, port: 6379 }
    - { name: http, port: 8080 }
---
# The headless Service gives each pod a DNS name, such as kvstore-0.kvstore.default.svc.
apiVersion: v1
kind: Service
metadata: { name: kvstore }
spec:
  clusterIP: None
  # Nodes must resolve each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: kvstore }
  ports:
    - { name: remoting, port: 4053 }
    - { name: redis, port: 6379 }
    - { name: http, port: 8080 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: kvstore }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: kvstore } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: kvstore }
spec:
  serviceName: kvstore
  replicas: 3
  # The first start of a cluster needs all founding pods.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update ignores unready pods of lower ordinals. Changes apply only when you delete a pod.
  updateStrategy: { type: OnDelete }
  selector: { matchLabels: { app: kvstore } }
  template:
    metadata: { labels: { app: kvstore } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      # With the container's security context, this meets the Pod Security level "restricted".
      securityContext: { runAsNonRoot: true, fsGroup: 1654, seccompProfile: { type: RuntimeDefault } }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: kvstore } } }
      containers:
        - name: node
          image: kvstore
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          env:
            # The headless Service resolves to every pod.
            - { name: CLUSTER_SEEDS, value: "kvstore:4053" }
            # Keep it equal to replicas: a new cluster then forms only if every pod is empty.
            - { name: KV_STORE__CLUSTER__INITIAL_NODES, value: "3" }
            - { name: KV_STORE__CLUSTER__MEMBERSHIP, value: automatic }
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            # Clients are given this name, so it must resolve in their namespaces, and be in the certificate.
            - { name: AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME, value: $(POD).kvstore.$(NAMESPACE).svc }
            - { name: KV_STORE__LISTENERS__RESP__PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_STORE__LISTENERS__HTTP__PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_STORE__CLUSTER__SECRET, valueFrom: { secretKeyRef: { name: kvstore, key: secret } } }
            # Used by kv inside the pod.
            - { name: KV_NODE, value: "https://localhost:8080" }
            - { name: KV_CONSOLE_PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_CA, value: /tls/ca.pem }
          ports:
            - { name: remoting, containerPort: 4053 }
            - { name: redis, containerPort: 6379 }
            - { name: http, containerPort: 8080 }
          # A node sizes itself by the memory limit. Keep the request equal to it: pods above their request are evicted first.
          resources: { requests: { cpu: 500m, memory: 1Gi }, limits: { memory: 1Gi } }
          # An httpGet probe starts no process, so it passes on a busy host. It fails where client certificates are required.
          # A new node opens its HTTP port only once it is a member. The startup probe allows a day for that.
          startupProbe: { httpGet: { path: /health/live, port: http, scheme: HTTPS }, timeoutSeconds: 4, periodSeconds: 5, failureThreshold: 17280 }
          readinessProbe: { httpGet: { path: /health/ready, port: http, scheme: HTTPS }, timeoutSeconds: 4, periodSeconds: 5, failureThreshold: 3 }
          # A restart makes an overload worse, so only five minutes without an answer cause one.
          livenessProbe: { httpGet: { path: /health/live, port: http, scheme: HTTPS }, timeoutSeconds: 8, periodSeconds: 10, failureThreshold: 30 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: tls, secret: { secretName: kvstore-tls, defaultMode: 0440 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
