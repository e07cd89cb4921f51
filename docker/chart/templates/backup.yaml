{{- if .Values.backup.destination }}
{{- $container := dict "Values" .Values "Release" .Release "Chart" .Chart "account" .Values.backup }}
{{- $name := printf "%s-backup" (include "kvstore.name" .) -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
spec:
  # A destination has one writer. The nodes keep their logs while the pod is replaced.
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata: { labels: { app: {{ $name }} } }
    spec:
      {{- include "kvstore.toolPod" . | nindent 6 }}
      containers:
        - name: backup
          command: [kv, backup, {{ .Values.backup.destination | quote }}, --follow, --keep, {{ .Values.backup.keep | quote }}]
          {{- include "kvstore.toolContainer" $container | nindent 10 }}
          resources:
            {{- toYaml .Values.backup.resources | nindent 12 }}
{{- end }}
