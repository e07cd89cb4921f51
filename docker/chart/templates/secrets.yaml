{{- /*
Each Secret is generated once, and then read back from the cluster. Like the volumes, the Secrets outlive the release, because the
data is of little use without them.

Without access to the cluster, as in Argo CD, every rendering generates new values, which would ruin the access keys and the
clients' trust. Such Secrets are immutable, so that Kubernetes refuses the second rendering. Only then is the lookup of a list empty.
*/ -}}
{{- $isOffline := empty (lookup "v1" "Secret" .Release.Namespace "") }}
{{- $name := include "kvstore.name" . }}
{{- if not .Values.auth.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
  annotations: { helm.sh/resource-policy: keep }
{{- if $isOffline }}
immutable: true
{{- end }}
data:
  password: {{ $old.password | default (randAlphaNum 32 | b64enc) }}
  secret: {{ $old.secret | default (randAlphaNum 64 | b64enc) }}
{{- end }}

{{- if not (or .Values.tls.existingSecret .Values.tls.certManager.enabled) }}
{{- $days := 3650 }}
{{- $hosts := include "kvstore.hosts" . }}
{{- $oldNode := lookup "v1" "Secret" .Release.Namespace (printf "%s-tls" $name) }}
{{- $authority := (lookup "v1" "Secret" .Release.Namespace (printf "%s-ca" $name)).data }}
{{- if and $oldNode (not $authority) }}
  {{- fail (printf "The Secret %s-tls exists, but its CA's Secret %s-ca does not. A new CA would cut the nodes off from each other and from their clients. Nothing was changed. Set tls.existingSecret=%s-tls" $name $name $name) }}
{{- end }}
{{- if not $authority }}
  {{- $ca := genCA (printf "KvStore CA of %s" $name) $days }}
  {{- $authority = dict "ca.pem" (b64enc $ca.Cert) "ca.key" (b64enc $ca.Key) }}
{{- end }}
{{- $node := $oldNode.data }}
{{- if ne (dig "metadata" "annotations" "kvstore/hosts" "" $oldNode) $hosts }}
  {{- $ca := buildCustomCert (get $authority "ca.pem") (get $authority "ca.key") }}
  {{- $issued := genSignedCert "node" (list "127.0.0.1") (fromJsonArray $hosts) $days $ca }}
  {{- $node = dict "node.pem" (b64enc $issued.Cert) "node.key" (b64enc $issued.Key) "ca.pem" (get $authority "ca.pem") }}
{{- end }}
---
# No pod mounts the CA's key. It is kept for new names, renewals and client certificates.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-ca
  labels: {{ include "kvstore.labels" . }}
  annotations: { helm.sh/resource-policy: keep }
{{- if $isOffline }}
immutable: true
{{- end }}
data:
  {{- toYaml $authority | nindent 2 }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-tls
  labels: {{ include "kvstore.labels" . }}
  annotations: { helm.sh/resource-policy: keep, kvstore/hosts: {{ $hosts | quote }} }
{{- if $isOffline }}
immutable: true
{{- end }}
data:
  {{- toYaml $node | nindent 2 }}
{{- end }}
