{{- if .Values.tls.certManager.enabled }}
{{- $name := include "kvstore.name" . }}
{{- if not .Values.tls.certManager.issuerRef }}
# A CA for this cluster alone: a self-signed certificate, and an issuer that signs with it.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  labels: {{ include "kvstore.labels" . }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  labels: {{ include "kvstore.labels" . }}
spec:
  isCA: true
  commonName: {{ $name }}-ca
  secretName: {{ $name }}-cert-manager-ca
  duration: 87600h
  # With a new key, a renewal would invalidate the clients' copies of the CA's certificate.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: {{ $name }}-self-signed, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
spec:
  ca: { secretName: {{ $name }}-cert-manager-ca }
---
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  labels: {{ include "kvstore.labels" . }}
spec:
  commonName: node
  secretName: {{ include "kvstore.tlsSecret" . }}
  dnsNames: {{ include "kvstore.hosts" . }}
  ipAddresses: [127.0.0.1]
  # A node is also a client of the other nodes.
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  # A node warns during its certificate's last 30 days.
  duration: 2160h
  renewBefore: 1080h
  issuerRef: {{ .Values.tls.certManager.issuerRef | default (dict "name" $name "kind" "Issuer") | toJson }}
{{- end }}
