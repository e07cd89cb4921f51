{{- $name := include "kvstore.name" . -}}
# The Service for clients. It routes only to ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-clients
  labels: {{ include "kvstore.labels" . }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: { app: {{ $name }} }
  ports:
    - { name: redis, port: 6379 }
    - { name: http, port: 8080 }
    {{- if .Values.service.dotnet }}
    - { name: remoting, port: 4053 }
    {{- end }}
    {{- if .Values.service.dynamodb }}
    - { name: dynamodb, port: 8000 }
    {{- end }}
---
# The headless Service gives each pod a DNS name, such as {{ $name }}-0.{{ $name }}.NAMESPACE.svc.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: { app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: {{ .Release.Name | quote }}, app.kubernetes.io/component: nodes }
spec:
  clusterIP: None
  # Nodes must resolve each other before they are ready, and while they terminate.
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports:
    - { name: remoting, port: 4053 }
    - { name: redis, port: 6379 }
    - { name: http, port: 8080 }
