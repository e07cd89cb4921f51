# A three-node KvStore cluster. See docs/operations/kubernetes.md.
# Generated from docker/chart by eng/generate-manifests.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvstore
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: kvstore } }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kvstore
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
---
# This number is not in the pod template, because every change of the template restarts all nodes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kvstore
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
data:
  # Keep it equal to replicas: a new cluster then forms only if every pod is empty.
  initial-nodes: "3"
---
# A node whose pod is deleted reads whether the StatefulSet was scaled down, and which other pods are terminating.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kvstore
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [kvstore], verbs: [get] }
  - { apiGroups: [""], resources: [pods], verbs: [get, list] }
  # In a Role, this covers only the pod's own namespace. While that is being deleted, the nodes do not wait for each other.
  - { apiGroups: [""], resources: [namespaces], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kvstore
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: kvstore }
subjects: [{ kind: ServiceAccount, name: kvstore }]
---
# The Service for clients. It routes only to ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: kvstore-clients
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
spec:
  type: ClusterIP
  selector: { app: kvstore }
  ports:
    - { name: redis, port: 6379 }
    - { name: http, port: 8080 }
    - { name: remoting, port: 4053 }
---
# The headless Service gives each pod a DNS name, such as kvstore-0.kvstore.NAMESPACE.svc.
apiVersion: v1
kind: Service
metadata:
  name: kvstore
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore", app.kubernetes.io/component: nodes }
spec:
  clusterIP: None
  # Nodes must resolve each other before they are ready, and while they terminate.
  publishNotReadyAddresses: true
  selector: { app: kvstore }
  ports:
    - { name: remoting, port: 4053 }
    - { name: redis, port: 6379 }
    - { name: http, port: 8080 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvstore
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: "kvstore" }
spec:
  serviceName: kvstore
  replicas: 3
  # The first start of a cluster needs all founding pods.
  podManagementPolicy: Parallel
  # With an explicit partition, a pod that you delete during an update returns with the new template.
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } }
  selector: { matchLabels: { app: kvstore } }
  template:
    metadata:
      labels:
        app: kvstore
        app.kubernetes.io/instance: kvstore
        app.kubernetes.io/name: kvstore
    spec:
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: kvstore
      # A node usually stops within seconds. It uses this time to hand over its data, or to wait for another node's return.
      terminationGracePeriodSeconds: 86400
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: kvstore } } }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: kvstore } }
      containers:
        - name: node
          image: kvstore:0.6.0
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          env:
            # The headless Service resolves to every pod.
            - { name: CLUSTER_SEEDS, value: "kvstore:4053" }
            - { name: KV_STORE__CLUSTER__INITIAL_NODES, valueFrom: { configMapKeyRef: { name: kvstore, key: initial-nodes } } }
            - { name: KV_STORE__CLUSTER__MEMBERSHIP, value: automatic }
            - { name: KV_STORE__KUBERNETES__STATEFUL_SET, value: kvstore }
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
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 500m
              memory: 1Gi
          # A new node opens its HTTP port only once it is a member. The startup probe allows a day for that.
          startupProbe: { httpGet: { path: /health/live, port: http, scheme: HTTPS }, timeoutSeconds: 5, periodSeconds: 5, failureThreshold: 17280 }
          readinessProbe: { httpGet: { path: /health/ready, port: http, scheme: HTTPS }, timeoutSeconds: 5, periodSeconds: 5, failureThreshold: 3 }
          # A restart makes an overload worse, so only five minutes without an answer cause one.
          livenessProbe:
            { httpGet: { path: /health/live, port: http, scheme: HTTPS }, timeoutSeconds: 5, periodSeconds: 10, failureThreshold: 30,
              terminationGracePeriodSeconds: 30 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: tls
          secret:
            secretName: kvstore-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
