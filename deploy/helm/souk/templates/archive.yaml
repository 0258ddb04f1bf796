{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "souk.archiveCommand" -}}
# A restore can take hours. A container that failed meanwhile would restart minutes after its end.
command: [bash, -euc, 'until souk call GetPlacement > /dev/null; do sleep 2; done; exec souk backup archive "$SOUK_BACKUP_LOCATION"']
env:
  {{- include "souk.domainEnv" . | nindent 2 }}
  # This generation's seeds, not the Service. A restore thus replaces the pod, and the new one cannot
  # add files of the old cluster while the voters fetch them.
  - name: SOUK_ADDRESS
    value: {{ include "souk.seeds" (list . 7400) }}
{{- end }}
{{- if .Values.backup.archive }}
{{ include "souk.shipper" (list . "archive") }}
{{- end }}
