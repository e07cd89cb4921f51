{{- if .Values.networkPolicy.enabled }}
{{- $name := include "kvstore.name" . -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
spec:
  podSelector: { matchLabels: { app: {{ $name }} } }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: { matchExpressions: [{ key: app, operator: In, values: [{{ $name }}, {{ $name }}-backup, {{ $name }}-restore] }] }
    {{- /* A rule with an empty list would admit everybody. */}}
    {{- with .Values.networkPolicy.clients }}
    - from: {{ toJson . }}
      ports:
        - { port: redis }
        - { port: http }
        {{- if $.Values.service.dotnet }}
        - { port: remoting }
        {{- end }}
        {{- if $.Values.service.dynamodb }}
        - { port: dynamodb }
        {{- end }}
    {{- end }}
{{- end }}
