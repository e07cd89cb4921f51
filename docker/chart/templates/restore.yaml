{{- /* An upgrade must never repeat the restore: in a cluster that has been emptied since, it would bring deleted keys back. */ -}}
{{- if and .Values.restore.from .Release.IsInstall }}
{{- $name := printf "%s-restore" (include "kvstore.name" .) -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
  # An upgrade of the release would otherwise delete a running restore.
  annotations: { helm.sh/resource-policy: keep }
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
          {{- include "kvstore.toolContainer" . | nindent 10 }}
          resources:
            {{- toYaml .Values.restore.resources | nindent 12 }}
      containers:
        # It downloads a full backup into /tmp.
        - name: restore
          command: [kv, restore, {{ .Values.restore.from | quote }}{{ range .Values.restore.args }}, {{ quote . }}{{ end }}]
          {{- include "kvstore.toolContainer" . | nindent 10 }}
          resources:
            {{- toYaml .Values.restore.resources | nindent 12 }}
{{- end }}
