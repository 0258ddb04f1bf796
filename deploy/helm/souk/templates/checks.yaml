{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* What values.schema.json cannot express. */}}
{{- $v := .Values }}
{{- if lt (int $v.voters) (int $v.replicationFactor) }}
{{- fail "voters: must be at least replicationFactor" }}
{{- end }}
{{- if gt (add $v.voters $v.readers) 64 }}
{{- fail "voters and readers: a cluster has at most 64 nodes" }}
{{- end }}
{{- if and $v.zones (lt (len $v.zones) (int $v.voters)) }}
{{- fail "zones: must have an entry for each voter" }}
{{- end }}
{{- range $table := list "sku" "customer" }}
{{- if and (hasKey $v.shards $table) (lt (int (get $v.shards $table)) (int (get $v.settings (print $table "_shards")))) }}
{{- fail (printf "shards.%s: must be at least settings.%s_shards, because shards cannot be merged" $table $table) }}
{{- end }}
{{- end }}
{{- if and $v.tls.issuerRef (ne $v.tls.source "cert-manager") }}
{{- fail "tls.issuerRef: needs tls.source=cert-manager" }}
{{- else if and $v.tls.issuerRef (not $v.tls.issuerRef.name) }}
{{- fail "tls.issuerRef: needs a name" }}
{{- end }}
{{- if and $v.tls.hosts (eq $v.tls.source "existing") }}
{{- fail "tls.hosts: with tls.source=existing, put them into your own certificate" }}
{{- end }}
{{- if has (include "souk.httpPort" .) (list "0" "7400" "7401" "7402") }}
{{- fail "settings.http_port: must be a fixed port other than 7400, 7401 and 7402" }}
{{- end }}
{{- range $value := list "podLabels" "podAnnotations" }}
{{- range get $v $value | default dict | keys }}
{{- if or (hasPrefix "souk.dev/" .) (has . (list "app.kubernetes.io/name" "app.kubernetes.io/component")) }}
{{- fail (printf "%s: the chart sets %s" $value .) }}
{{- end }}
{{- end }}
{{- end }}

{{- $known := .Files.Get "files/default-settings.yaml" | fromYaml }}
{{- $fixed := concat (include "souk.fixedSettings" . | fromYaml | keys) (list "name" "zone" "join" "peer_advertise") }}
{{- if $v.tls.clients }}
{{- $fixed = concat $fixed (list "tls_certificate" "tls_key" "tls_client_authority" "tls_client_crl" "require_roles") }}
{{- end }}
{{- range keys $v.settings }}
{{- if not (hasKey $known .) }}
{{- fail (printf "settings.%s: no such setting; docs/reference.md lists them" .) }}
{{- else if has . $fixed }}
{{- fail (printf "settings.%s: the chart sets it" .) }}
{{- end }}
{{- end }}

{{- range $value := list "archive" "journal" }}
{{- if and (get $v.backup $value) (not (and $v.backup.enabled $v.backup.location)) }}
{{- fail (printf "backup.%s: needs backup.enabled, and an object store in backup.location" $value) }}
{{- end }}
{{- end }}
{{- $generation := int $v.restore.generation }}
{{- if and $v.restore.backup (not $generation) }}
{{- fail "restore.backup: a restore needs new volumes; raise restore.generation by one" }}
{{- end }}
{{- /* A value that stayed behind would apply to the next restore. */}}
{{- range $value := list "until" "timeline" "asOf" }}
{{- if and (get $v.restore $value) (not $v.restore.backup) }}
{{- fail (printf "restore.%s: needs restore.backup; after a restore, clear both" $value) }}
{{- end }}
{{- end }}
{{- $named := and $v.restore.backup (ne $v.restore.backup "latest") }}
{{- if and $named $v.restore.timeline }}
{{- fail "restore.timeline: a named backup has its own timeline; leave it out, or set restore.backup=latest" }}
{{- end }}
{{- if and $named $v.backup.archive (not $v.backup.journal) (not $v.restore.until) }}
{{- fail "restore.until: without it, a named backup is restored without its archive; set it to now or a time, or clear restore.backup if that restore has ended" }}
{{- end }}
{{- if and $v.restore.until $v.backup.journal (not $v.backup.archive) }}
{{- fail "restore.until: the restore would skip the journal; leave it out with backup.journal" }}
{{- end }}
{{- /* lookup finds nothing under `helm template`, and so under Argo CD. */}}
{{- $controller := lookup "apps/v1" "Deployment" .Release.Namespace "souk-controller" }}
{{- $live := dig "metadata" "annotations" "souk.dev/restore-generation" "0" ($controller | default dict) | int }}
{{- $used := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" (include "souk.set" .)) }}
{{- if and (gt $generation $live) $v.restore.backup $used }}
{{- fail (printf "restore.generation: the volumes of generation %d exist; restore with a higher one, or clear restore.backup to use them as they are" $generation) }}
{{- end }}
{{- if $controller }}
{{- if lt $generation $live }}
{{- fail (printf "restore.generation: the cluster runs on generation %d; keep that value, or return to the earlier volumes with helm rollback" $live) }}
{{- end }}
{{- if and (gt $generation $live) (not $v.restore.backup) (not $used) }}
{{- fail "restore.generation: new volumes would be empty; name a backup in restore.backup" }}
{{- end }}
{{- end }}
