{{- $name := include "kvstore.name" . -}}
{{- $password := include "kvstore.password" . -}}
# This number is not in the pod template, because every change of the template restarts all nodes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
data:
  # Keep it equal to replicas: a new cluster then forms only if every pod is empty.
  initial-nodes: {{ .Values.replicas | default 3 | int | quote }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ $name }} } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
spec:
  serviceName: {{ $name }}
  replicas: {{ int .Values.replicas }}
  # The first start of a cluster needs all founding pods.
  podManagementPolicy: Parallel
  # With an explicit partition, a pod that you delete during an update returns with the new template.
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } }
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata:
      labels:
        {{- merge (dict "app" $name) (include "kvstore.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "kvstore.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      # A node usually stops within seconds. It uses this time to hand over its data, or to wait for another node's return.
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- range $field := list "nodeSelector" "tolerations" "priorityClassName" "affinity" }}
      {{- with get $.Values $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- if not .Values.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: {{ $name }} } } }
        {{- with .Values.zones.sites }}
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{ key: {{ $.Values.zones.label | quote }}, operator: In, values: {{ toJson . }} }]
        {{- end }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: {{ .Values.zones.label }}
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" .Values.zones.enabled }}
          labelSelector: { matchLabels: { app: {{ $name }} } }
      containers:
        - name: node
          {{- include "kvstore.container" . | nindent 10 }}
          {{- if or .Values.settings .Values.zones.sites }}
          args:
            {{- with .Values.zones.sites }}
            - {{ printf "--set=kv-store.cluster.sites=%s" (toJson .) | quote }}
            {{- end }}
            {{- range $path, $value := .Values.settings }}
            - {{ printf "--set=%s=%s" $path (ternary $value (toJson $value) (kindIs "string" $value)) | quote }}
            {{- end }}
          {{- end }}
          env:
            # The headless Service resolves to every pod.
            - { name: CLUSTER_SEEDS, value: "{{ $name }}:4053" }
            - { name: KV_STORE__CLUSTER__INITIAL_NODES, valueFrom: { configMapKeyRef: { name: {{ $name }}, key: initial-nodes } } }
            - { name: KV_STORE__CLUSTER__MEMBERSHIP, value: automatic }
            - { name: KV_STORE__KUBERNETES__STATEFUL_SET, value: {{ $name }} }
            {{- if .Values.zones.enabled }}
            - { name: KV_STORE__KUBERNETES__ZONE_LABEL, value: {{ .Values.zones.label | quote }} }
            {{- end }}
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            # Clients are given this name, so it must resolve in their namespaces, and be in the certificate.
            - { name: AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME, value: $(POD).{{ $name }}.$(NAMESPACE).svc }
            - { name: KV_STORE__LISTENERS__RESP__PASSWORD, valueFrom: {{ $password }} }
            - { name: KV_STORE__LISTENERS__HTTP__PASSWORD, valueFrom: {{ $password }} }
            - { name: KV_STORE__CLUSTER__SECRET, valueFrom: { secretKeyRef: { name: {{ include "kvstore.authSecret" . }}, key: secret } } }
            {{- if .Values.service.dynamodb }}
            - { name: KV_STORE__LISTENERS__DYNAMODB__ENABLED, value: "on" }
            - { name: KV_STORE__LISTENERS__DYNAMODB__HOST, value: 0.0.0.0 }
            {{- end }}
            {{- if .Values.tls.requireClientCertificates }}
            - { name: KV_STORE__TLS__CLIENT_CERTIFICATES, value: required }
            {{- end }}
            # Used by kv inside the pod.
            - { name: KV_NODE, value: "https://localhost:8080" }
            - { name: KV_CONSOLE_PASSWORD, valueFrom: {{ $password }} }
            - { name: KV_PASSWORD, valueFrom: {{ $password }} }
            {{- include "kvstore.tlsVariables" . | nindent 12 }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: remoting, containerPort: 4053 }
            - { name: redis, containerPort: 6379 }
            - { name: http, containerPort: 8080 }
            {{- if .Values.service.dynamodb }}
            - { name: dynamodb, containerPort: 8000 }
            {{- end }}
          # A node sizes itself by the memory limit. Keep the request equal to it: pods above their request are evicted first.
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          # A new node opens its HTTP port only once it is a member. The startup probe allows a day for that.
          startupProbe: { {{ include "kvstore.probe" (list . "live") }}, periodSeconds: 5, failureThreshold: 17280 }
          readinessProbe: { {{ include "kvstore.probe" (list . "ready") }}, periodSeconds: 5, failureThreshold: 3 }
          # A restart makes an overload worse, so only five minutes without an answer cause one.
          livenessProbe:
            { {{ include "kvstore.probe" (list . "live") }}, periodSeconds: 10, failureThreshold: 30,
              terminationGracePeriodSeconds: 30 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- include "kvstore.tlsVolume" . | nindent 8 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size }} } }
