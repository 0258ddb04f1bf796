{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* The voters' StatefulSet. Its name is part of their claims' names, so a restore gets new volumes. */}}
{{- define "souk.set" -}}
souk{{ with int .Values.restore.generation }}-r{{ . }}{{ end }}
{{- end }}

{{- define "souk.image" -}}
image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "souk.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- if ne (toString .Values.userId) "auto" }}
  {{- range list "runAsUser" "runAsGroup" "fsGroup" }}
  {{ . }}: {{ $.Values.userId | default 999 | int }}
  {{- end }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Takes (list $ LABELS ANNOTATIONS). checks.yaml keeps the values off the chart's own keys. */}}
{{- define "souk.podMetadata" -}}
{{- $v := (first .).Values -}}
labels: {{ merge dict ($v.podLabels | default dict) (index . 1) | toJson }}
{{- with merge dict ($v.podAnnotations | default dict) (last .) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* For the pods that do not call Kubernetes. */}}
{{- define "souk.serviceAccount" -}}
automountServiceAccountToken: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- end }}

{{- define "souk.domainEnv" -}}
- name: NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: DOMAIN
  value: souk-peers.$(NAMESPACE).svc
{{- end }}

{{/* The first three voters, which scaling in never removes. Takes (list $ PORT). */}}
{{- define "souk.seeds" -}}
{{- $set := include "souk.set" (first .) }}
{{- range $i := until 3 }}{{ if $i }},{{ end }}{{ $set }}-{{ $i }}.$(DOMAIN):{{ last $ }}{{ end }}
{{- end }}

{{- define "souk.hosts" -}}
{{- $hosts := list "localhost" }}
{{- range list "souk" "souk-reader" "*.souk-peers" }}
{{- $host := printf "%s.%s.svc" . $.Release.Namespace }}
{{- $hosts = concat $hosts (list $host (print $host "." ($.Values.clusterDomain | default "cluster.local"))) }}
{{- end }}
{{- concat $hosts .Values.tls.hosts | join "," }}
{{- end }}

{{- define "souk.clientEnv" -}}
SOUK_TLS_AUTHORITY: /etc/souk/client-tls/ca.crt
SOUK_TLS_CERTIFICATE: /etc/souk/client-tls/tls.crt
SOUK_TLS_KEY: /etc/souk/client-tls/tls.key
{{- end }}

{{/* Scripts default to the claim, at /backups. */}}
{{- define "souk.locationEnv" -}}
{{- with .Values.backup.location -}}
- {name: SOUK_BACKUP_LOCATION, value: {{ quote . }}}
{{- end }}
{{- end }}

{{/* Where a restore reads; empty for the claim. */}}
{{- define "souk.restoreLocation" -}}
{{ .Values.restore.location | default .Values.backup.location }}
{{- end }}

{{- define "souk.restoreLocationEnv" -}}
{{- with include "souk.restoreLocation" . -}}
- {name: SOUK_BACKUP_LOCATION, value: {{ quote . }}}
{{- end }}
{{- end }}

{{/* Options of souk backup fetch, each after a space. The schema admits nothing that needs quoting. */}}
{{- define "souk.restoreOptions" -}}
{{- with .Values.restore.until }} --until={{ . }}{{ end }}
{{- with .Values.restore.timeline }} --timeline={{ . }}{{ end }}
{{- with .Values.restore.asOf }} --as-of={{ . }}{{ end }}
{{- end }}

{{/* The controller records this text, so that the same volumes are refused for another backup or time. */}}
{{- define "souk.restorePoint" -}}
{{ .Values.restore.backup }}{{ include "souk.restoreOptions" . }}
{{- end }}

{{/* Takes (list $ DIR). */}}
{{- define "souk.fetch" -}}
{{- $backup := (first .).Values.restore.backup -}}
souk backup fetch "${SOUK_BACKUP_LOCATION:-/backups}" {{ last . }}
{{- if ne $backup "latest" }} --name={{ $backup }}{{ end }}
{{- include "souk.restoreOptions" (first .) }}
{{- end }}

{{- define "souk.scratchVolume" -}}
{{ .Values.restore.scratch | default (dict "emptyDir" dict) | merge (dict "name" "scratch") | toJson }}
{{- end }}

{{- define "souk.rcloneSecret" -}}
- secretRef: {name: {{ quote .Values.backup.secret }}, optional: true}
{{- end }}

{{- define "souk.fixedSettings" -}}
dir: /var/lib/souk
port: 7400
peer_port: 7401
admin_port: 7402
peer_tls_authority: /etc/souk/peer-tls/ca.crt
peer_tls_certificate: /etc/souk/peer-tls/tls.crt
peer_tls_key: /etc/souk/peer-tls/tls.key
{{- end }}

{{/* Empty if JSON over HTTP is off. */}}
{{- define "souk.httpPort" -}}
{{- $port := dig "http_port" -1 .Values.settings | int }}
{{- if ge $port 0 }}{{ $port }}{{ end }}
{{- end }}

{{/* Helm reads on, off, true and false as booleans, and each setting takes only one pair. */}}
{{- define "souk.settings" -}}
{{- $defaults := .Files.Get "files/default-settings.yaml" | fromYaml }}
{{- $settings := deepCopy .Values.settings }}
{{- range $name, $value := .Values.settings }}
{{- if kindIs "bool" $value }}
{{- $switch := has (get $defaults $name) (list "on" "off") }}
{{- $_ := set $settings $name (ternary (ternary "on" "off" $value) (toString $value) $switch) }}
{{- end }}
{{- end }}
{{- /* "auto" is the node's default, and is left out for images that lack the setting. */}}
{{- if eq (toString $settings.http_require_credentials) "auto" }}
{{- $_ := unset $settings "http_require_credentials" }}
{{- else if include "souk.httpPort" . }}
{{- $_ := merge $settings (dict "http_require_credentials" "always") }}
{{- end -}}
# The settings of every node. docs/reference.md lists the others.
{{ include "souk.fixedSettings" . }}
{{ toYaml $settings }}
{{ end }}

{{- define "souk.manifest" -}}
{{- $set := include "souk.set" . -}}
# Nodes are named after their pods: {{ $set }}-0, {{ $set }}-1 and so on, without gaps.
apiVersion: souk.dev/v1
kind: Cluster
spec:
  replicationFactor: {{ .Values.replicationFactor }}
  deadAfter: {{ .Values.deadAfter }}
  {{- with .Values.shards }}
  shards: {{- toYaml . | nindent 4 }}
  {{- end }}
  nodes:
    {{- range $i := until (int .Values.voters) }}
    - {name: {{ $set }}-{{ $i }}{{ if lt $i (len $.Values.zones) }}, zone: {{ index $.Values.zones $i | quote }}{{ end }}}
    {{- end }}
    {{- range $i := until (int .Values.readers) }}
    - {name: {{ $set }}-reader-{{ $i }}, role: reader{{ with int $.Values.readersPerGroup }}, group: g{{ div $i . }}{{ end }}}
    {{- end }}
{{ end }}

{{- define "souk.manifestData" -}}
cluster.yaml: {{ include "souk.manifest" . | toJson }}
feature-level: {{ .Values.featureLevel | quote }}
{{- with include "souk.restorePoint" . }}
restore: {{ quote . }}
{{- end }}
{{ (.Files.Glob "files/{api.bash,controller.sh,rollout.jq}").AsConfig }}
{{- end }}

{{/* Named after their content, so that a change replaces the pods that read them. */}}
{{- define "souk.settingsName" -}}
souk-settings-{{ include "souk.settings" . | sha256sum | trunc 10 }}
{{- end }}
{{- define "souk.manifestName" -}}
souk-manifest-{{ include "souk.manifestData" . | sha256sum | trunc 10 }}
{{- end }}
