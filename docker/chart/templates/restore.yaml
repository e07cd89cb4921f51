{{- if .Values.restore.from }}
{{- /* A new cluster has only the account "default". */}}
{{- $container := dict "Values" .Values "Release" .Release "Chart" .Chart "account" dict }}
{{- $name := printf "%s-restore" (include "kvstore.name" .) -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
  # An upgrade or a rollback must not repeat the restore, which would bring deleted keys back. Each installation replaces the Job
  # of an earlier one, whose success would otherwise be taken for its own.
  annotations: { helm.sh/hook: post-install, helm.sh/hook-delete-policy: before-hook-creation }
spec:
  # A refused restore needs a decision, so it is not repeated.
  backoffLimit: 0
  template:
    metadata: { labels: { app: {{ $name }} } }
    spec:
      restartPolicy: Never
      {{- include "kvstore.toolPod" . | nindent 6 }}
      initContainers:
        - name: wait-for-nodes
          command: [kv, upgrade, --check, --accept-risk, --wait, "86400"]
          {{- include "kvstore.toolContainer" $container | nindent 10 }}
          resources:
            {{- toYaml .Values.restore.resources | nindent 12 }}
      containers:
        # It downloads a full backup into /tmp.
        - name: restore
          command: [kv, restore, {{ .Values.restore.from | quote }}{{ range .Values.restore.args }}, {{ quote . }}{{ end }}]
          {{- include "kvstore.toolContainer" $container | nindent 10 }}
          resources:
            {{- toYaml .Values.restore.resources | nindent 12 }}
{{- end }}
