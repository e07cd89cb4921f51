{{- $name := include "kvstore.name" . }}
{{- $labels := merge (include "kvstore.labels" . | fromYaml) .Values.monitoring.labels | toJson }}
{{- if .Values.monitoring.serviceMonitor }}
# A ServiceMonitor can take the account's name only from a Secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-monitoring
  labels: {{ include "kvstore.labels" . }}
data: { username: {{ b64enc .Values.monitoring.user }} }
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  # The headless Service, which also lists the nodes that are not ready.
  selector: { matchLabels: { app.kubernetes.io/instance: {{ .Release.Name | quote }}, app.kubernetes.io/component: nodes } }
  endpoints:
    - port: http
      scheme: https
      interval: 15s
      tlsConfig:
        ca: { secret: { name: {{ include "kvstore.tlsSecret" . }}, key: {{ include "kvstore.caKey" . }} } }
        serverName: {{ $name }}-clients
        {{- with .Values.monitoring.certificateSecret }}
        cert: { secret: { name: {{ . | quote }}, key: tls.crt } }
        keySecret: { name: {{ . | quote }}, key: tls.key }
        {{- end }}
      basicAuth:
        username: { name: {{ $name }}-monitoring, key: username }
        password: { name: {{ .Values.monitoring.passwordSecret | default (include "kvstore.authSecret" .) }}, key: password }
      # A pod's IP address changes at each restart, and its name does not.
      relabelings: [{ action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }]
{{- end }}
{{- if .Values.monitoring.prometheusRule }}
{{- /* The alerts aggregate over all nodes, so each metric gets a selector for this release. */}}
{{- $scope := printf "{namespace=%q,job=%q}" .Release.Namespace $name }}
{{- $alerts := .Files.Get "alerts.yml" | fromYaml }}
{{- range $alerts.groups }}
  {{- range .rules }}
    {{- $expression := replace "up{job=\"kvstore\"}" (print "up" $scope) .expr }}
    {{- $expression = regexReplaceAll "\\bkv_[a-z_]+" $expression (print "${0}" $scope) | replace "}{" "," }}
    {{- $_ := set . "expr" $expression }}
    {{- $_ := set .labels "namespace" $.Release.Namespace }}
    {{- $_ := set .labels "job" $name }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  {{- toYaml $alerts | nindent 2 }}
{{- end }}
