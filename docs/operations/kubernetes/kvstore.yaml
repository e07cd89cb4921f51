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
# The headless Service gives each pod a DNS name, such as kvstore-0.kvstore.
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
  # A rolling update could stop a second node while one is down. Changes apply only when you delete a pod.
  updateStrategy: { type: OnDelete }
  selector: { matchLabels: { app: kvstore } }
  template:
    metadata: { labels: { app: kvstore } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext: { fsGroup: 1654 }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: kvstore } } }
      containers:
        - name: node
          image: kvstore
          command: [sh, -c]
          args:
            - |
              # The first three pods found the cluster, with ids that start with 01, 02 and 03. Later pods and those in NEW_IDS join it.
              n=${HOSTNAME##*-}
              new=$(echo " $NEW_IDS" | sed -n "s/.* $HOSTNAME=\([0-9a-f]*\).*/\1/p")
              export KV_STORE__NODE__ID=${new:-$(printf %02d%030d $((n + 1)) 0)}
              if [ $n -lt 3 ] && [ -z "$new" ]; then
                export KV_NEW_CLUSTER=yes
                export KV_STORE__CLUSTER__MEMBERS__0=01000000000000000000000000000000@kvstore-0.kvstore:4053
                export KV_STORE__CLUSTER__MEMBERS__1=02000000000000000000000000000000@kvstore-1.kvstore:4053
                export KV_STORE__CLUSTER__MEMBERS__2=03000000000000000000000000000000@kvstore-2.kvstore:4053
              else
                export CLUSTER_SEEDS=kvstore-0.kvstore:4053,kvstore-1.kvstore:4053,kvstore-2.kvstore:4053
              fi
              exec kv-node
          env:
            # New ids for reused pod names, as space-separated entries such as kvstore-2=ID. An id has 32 hexadecimal digits.
            - { name: NEW_IDS, value: "" }
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME, value: $(POD).kvstore }
            - { name: KV_STORE__LISTENERS__RESP__PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_STORE__LISTENERS__HTTP__PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_STORE__CLUSTER__SECRET, valueFrom: { secretKeyRef: { name: kvstore, key: secret } } }
            # Used by kv inside the pod.
            - { name: KV_PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_CA, value: /tls/ca.pem }
          ports:
            - { name: remoting, containerPort: 4053 }
            - { name: redis, containerPort: 6379 }
            - { name: http, containerPort: 8080 }
          # A node sizes itself by the memory limit. Keep the request equal to it: pods above their request are evicted first.
          resources: { requests: { cpu: 500m, memory: 1Gi }, limits: { memory: 1Gi } }
          # An httpGet probe has no client certificate, so it fails where one is required.
          # A joining node opens its HTTP port only after its join is committed. The startup probe allows a day for that.
          startupProbe: { exec: { command: [kv-probe, live] }, timeoutSeconds: 4, periodSeconds: 5, failureThreshold: 17280 }
          readinessProbe: { exec: { command: [kv-probe, ready] }, timeoutSeconds: 4, periodSeconds: 5 }
          livenessProbe: { exec: { command: [kv-probe, live] }, timeoutSeconds: 4, periodSeconds: 10, failureThreshold: 6 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - { name: tls, secret: { secretName: kvstore-tls, defaultMode: 0440 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
