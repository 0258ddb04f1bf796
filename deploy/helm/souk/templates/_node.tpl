{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* What a node and the container that restores its data have in common. */}}

{{- define "souk.nodeArgs" -}}
- --config=/etc/souk/settings/soukd.yaml
- --name=$(POD)
- --zone=$(ZONE)
- --peer-advertise=$(POD).$(DOMAIN)
- --join={{ include "souk.seeds" (list . 7401) }}
{{- end }}

{{- define "souk.nodeEnv" -}}
- name: POD
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
{{ include "souk.domainEnv" . }}
# Empty unless Kubernetes copies the label from the machine to the pod.
- name: ZONE
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
{{- end }}

{{- define "souk.nodeMounts" -}}
- {name: data, mountPath: /var/lib/souk}
- {name: settings, mountPath: /etc/souk/settings, readOnly: true}
- {name: peer-tls, mountPath: /etc/souk/peer-tls, readOnly: true}
{{- end }}

{{/* The backup from which the cluster was restored; unset until it has served. */}}
{{- define "souk.restoredEnv" -}}
- name: RESTORED
  valueFrom: {configMapKeyRef: {name: {{ include "souk.set" . }}-restored, key: backup, optional: true}}
{{- end }}

{{- define "souk.restoreContainer" -}}
name: restore
{{ include "souk.image" . }}
command:
  - bash
  - -euc
  - |
    dir=/var/lib/souk
    # A node with a plan was interrupted, and the others count on its copy.
    if [ -n "${RESTORED-}" ] && { [ -e $dir/identity ] || [ ! -e $dir/restore-plan ]; }; then exit; fi
    {{- if include "souk.restoreOptions" . }}
    {{ include "souk.fetch" (list . "/tmp/backup") }}
    {{- else }}
    [ "$BACKUP" = latest ] || name=--name=$BACKUP
    souk backup fetch "${SOUK_BACKUP_LOCATION:-/backups}" /tmp/backup ${name-}
    {{- end }}
    soukd "$@" --restore=/tmp/backup --manifest=/etc/souk/manifest/cluster.yaml --no-serve
    rm -r /tmp/backup
  - restore
args: {{- include "souk.nodeArgs" . | nindent 2 }}
env:
  {{- include "souk.nodeEnv" . | nindent 2 }}
  {{- include "souk.restoredEnv" . | nindent 2 }}
  - name: BACKUP
    valueFrom: {configMapKeyRef: {name: {{ include "souk.manifestName" . }}, key: restore, optional: true}}
  {{- include "souk.restoreLocationEnv" . | nindent 2 }}
envFrom: {{- include "souk.rcloneSecret" . | nindent 2 }}
resources: {{ toJson .Values.resources }}
volumeMounts:
  {{- include "souk.nodeMounts" . | nindent 2 }}
  - {name: manifest, mountPath: /etc/souk/manifest, readOnly: true}
  - {name: scratch, mountPath: /tmp}
  {{- if not (include "souk.restoreLocation" .) }}
  - {name: backups, mountPath: /backups, readOnly: true}
  {{- end }}
{{- end }}
