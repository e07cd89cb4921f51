{{- /* Refuses the values that would lose data or could not work, before anything is changed. */ -}}
{{- $name := include "kvstore.name" . }}
{{- $replicas := int .Values.replicas }}

{{- $running := int (dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) }}
{{- $fewest := min 3 $running }}
{{- if and (gt $replicas 0) (lt $replicas $fewest) }}
  {{- fail (printf "replicas: this cluster keeps %d copies of each key, so it cannot shrink to %d. Nothing was changed. Restore a backup into a smaller release instead" $fewest $replicas) }}
{{- end }}

{{- /* A stopped cluster that starts with fewer pods would lack members that have never handed over their data. */}}
{{- $nextClaim := printf "data-%s-%d" $name $replicas }}
{{- if and (eq $running 0) (gt $replicas 0) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $nextClaim) }}
  {{- fail (printf "replicas: the volume %s exists, so this cluster may have more than %d nodes. Nothing was changed. Start it with its former number of replicas, and scale down afterwards. If that node had already left, delete its claim" $nextClaim $replicas) }}
{{- end }}

{{- range $key, $account := dict "backup" .Values.backup "monitoring" .Values.monitoring }}
  {{- if and (ne $account.user "default") (not $account.passwordSecret) }}
    {{- fail (printf "%s.user needs %s.passwordSecret. Nothing was changed" $key $key) }}
  {{- end }}
{{- end }}
{{- if and .Values.tls.requireClientCertificates .Values.monitoring.serviceMonitor (not .Values.monitoring.certificateSecret) }}
  {{- fail "With tls.requireClientCertificates, Prometheus needs monitoring.certificateSecret. Nothing was changed" }}
{{- end }}

{{- if and .Values.zones.sites (not .Values.zones.enabled) }}
  {{- fail "zones.sites needs zones.enabled, which gives each node its site. Nothing was changed" }}
{{- end }}
{{- if and (gt $replicas 0) (gt (len .Values.zones.sites) $replicas) }}
  {{- fail "zones.sites has more sites than there are replicas, but each site needs a node. Nothing was changed" }}
{{- end }}

{{- if and .Values.tls.certManager.enabled .Values.tls.existingSecret }}
  {{- fail "tls.certManager.enabled and tls.existingSecret exclude each other. Nothing was changed" }}
{{- end }}

{{- range $key, $place := dict "backup.destination" .Values.backup.destination "restore.from" .Values.restore.from }}
  {{- $isOnVolume := and $.Values.backup.claim (hasPrefix "/backups/" (printf "%s/" (clean $place))) }}
  {{- if and $place (not (hasPrefix "s3://" $place)) (not $isOnVolume) }}
    {{- fail (printf "%s is neither s3://BUCKET/PREFIX nor a folder under /backups with backup.claim set. Any other folder is lost with its pod. Nothing was changed" $key) }}
  {{- end }}
{{- end }}
{{- if and .Values.restore.from (eq (clean .Values.restore.from) (clean .Values.backup.destination)) }}
  {{- fail "backup.destination equals restore.from, but a destination belongs to one cluster. Nothing was changed. Choose a new prefix or folder" }}
{{- end }}
