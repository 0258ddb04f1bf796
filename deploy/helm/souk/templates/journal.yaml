# SPDX-License-Identifier: Apache-2.0
{{- define "souk.journalCommand" -}}
# The replay does nothing unless the cluster has just been restored.
command: [bash, -euc, 'souk backup replay "$RESTORE_LOCATION" --retry-for 2h; exec souk backup journal "$SOUK_BACKUP_LOCATION"']
env:
  - name: NAMESPACE
    valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
  - {name: SOUK_ADDRESS, value: "souk.$(NAMESPACE).svc:7400"}
  - {name: RESTORE_LOCATION, value: {{ include "souk.restoreLocation" . | quote }}}
{{- end }}
{{- if .Values.backup.journal }}
{{ include "souk.shipper" (list . "journal") }}
{{- end }}
