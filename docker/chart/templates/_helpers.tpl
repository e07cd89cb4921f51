{{/* A StatefulSet's name has at most 52 characters, because Kubernetes appends a hash to it in a label. */}}
{{- define "kvstore.name" -}}
{{- $default := ternary .Release.Name (printf "%s-kvstore" .Release.Name) (contains "kvstore" .Release.Name) -}}
{{- .Values.fullnameOverride | default $default | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "kvstore.labels" -}}
{ app.kubernetes.io/name: kvstore, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}

{{- define "kvstore.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "kvstore.authSecret" -}}
{{ .Values.auth.existingSecret | default (include "kvstore.name" .) }}
{{- end }}

{{- define "kvstore.tlsSecret" -}}
{{- $suffix := ternary "cert-manager" "tls" .Values.tls.certManager.enabled -}}
{{ .Values.tls.existingSecret | default (printf "%s-%s" (include "kvstore.name" .) $suffix) }}
{{- end }}

{{/* The key of the CA's certificate in that Secret. */}}
{{- define "kvstore.caKey" -}}
{{ ternary "ca.crt" "ca.pem" .Values.tls.certManager.enabled }}
{{- end }}

{{/* The DNS names of the certificate, as a JSON array. The wildcard covers any number of pods. */}}
{{- define "kvstore.hosts" -}}
{{- $name := include "kvstore.name" . -}}
{{- $clients := printf "%s-clients" $name -}}
{{- $qualified := printf "%s.%s" $clients .Release.Namespace -}}
{{- $hosts := list "localhost" (printf "*.%s.%s.svc" $name .Release.Namespace) $clients $qualified -}}
{{- $hosts = concat $hosts (list (printf "%s.svc" $qualified) (printf "%s.svc.cluster.local" $qualified)) -}}
{{ concat $hosts .Values.tls.extraNames | toJson }}
{{- end }}

{{- define "kvstore.password" -}}
{ secretKeyRef: { name: {{ include "kvstore.authSecret" . }}, key: password } }
{{- end }}

{{- define "kvstore.tlsVolume" -}}
- name: tls
  secret:
    secretName: {{ include "kvstore.tlsSecret" . }}
    defaultMode: 0440
    {{- if .Values.tls.certManager.enabled }}
    items: [{ key: tls.crt, path: node.pem }, { key: tls.key, path: node.key }, { key: ca.crt, path: ca.pem }]
    {{- end }}
{{- end }}

{{/* What kv needs for TLS. */}}
{{- define "kvstore.tlsVariables" -}}
- { name: KV_CA, value: /tls/ca.pem }
{{- if .Values.tls.requireClientCertificates }}
- { name: KV_CERT, value: /tls/node.pem }
- { name: KV_KEY, value: /tls/node.key }
{{- end }}
{{- end }}

{{/* The fields that all pods have. */}}
{{- define "kvstore.pod" -}}
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The fields that all containers have. */}}
{{- define "kvstore.container" -}}
image: {{ include "kvstore.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
{{- end }}

{{/* The fields of the pods that back up and restore. */}}
{{- define "kvstore.toolPod" -}}
{{ include "kvstore.pod" . }}
automountServiceAccountToken: false
{{- with .Values.backup.serviceAccount }}
serviceAccountName: {{ . | quote }}
{{- end }}
volumes:
  - { name: tmp, emptyDir: {} }
  {{- if .Values.tls.requireClientCertificates }}
  {{- include "kvstore.tlsVolume" . | nindent 2 }}
  {{- else }}
  - { name: tls, secret: { secretName: {{ include "kvstore.tlsSecret" . }}, items: [{ key: {{ include "kvstore.caKey" . }}, path: ca.pem }] } }
  {{- end }}
  {{- with .Values.backup.claim }}
  - { name: backups, persistentVolumeClaim: { claimName: {{ . | quote }} } }
  {{- end }}
{{- end }}

{{/* The fields of their containers. Its argument has the root context's fields, and "account". */}}
{{- define "kvstore.toolContainer" -}}
{{- $name := include "kvstore.name" . -}}
{{ include "kvstore.container" . }}
env:
  - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
  - { name: KV_NODE, value: "https://{{ $name }}-0.{{ $name }}.$(NAMESPACE).svc:8080" }
  {{- if .account.passwordSecret }}
  - { name: KV_USER, value: {{ .account.user | quote }} }
  - { name: KV_PASSWORD, valueFrom: { secretKeyRef: { name: {{ .account.passwordSecret | quote }}, key: password } } }
  {{- else }}
  - { name: KV_PASSWORD, valueFrom: {{ include "kvstore.password" . }} }
  {{- end }}
  {{- include "kvstore.tlsVariables" . | nindent 2 }}
{{- with .Values.backup.envSecret }}
envFrom: [{ secretRef: { name: {{ . | quote }} } }]
{{- end }}
volumeMounts:
  - { name: tls, mountPath: /tls, readOnly: true }
  - { name: tmp, mountPath: /tmp }
  {{- if .Values.backup.claim }}
  - { name: backups, mountPath: /backups }
  {{- end }}
{{- end }}

{{/* The handler of a probe. httpGet cannot present a certificate, but starts no process, so it passes on a busy machine.
     Its argument is a list of the root context and the check's name. */}}
{{- define "kvstore.probe" -}}
{{- if (first .).Values.tls.requireClientCertificates -}}
exec: { command: [kv-probe, {{ last . }}] }, timeoutSeconds: 20
{{- else -}}
httpGet: { path: /health/{{ last . }}, port: http, scheme: HTTPS }, timeoutSeconds: 5
{{- end }}
{{- end }}
