# SPDX-License-Identifier: Apache-2.0
{{- define "souk.certificatesRules" -}}
- {apiGroups: [""], resources: [secrets], verbs: [create]}
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [souk-authority, souk-peer-tls, souk-server-tls, souk-client-tls]
  verbs: [get]
{{- end }}
{{- if eq .Values.tls.source "generate" }}
# The Secrets are not part of the release, so no upgrade, rollback or sync replaces them.
{{ include "souk.hook" (dict "root" . "name" "certificates" "events" "pre-install,pre-upgrade"
  "rules" (include "souk.certificatesRules" .) "env" (dict "HOSTS" (include "souk.hosts" .))) }}
{{- end }}
