# SPDX-License-Identifier: Apache-2.0
{{- define "souk.adoptRules" -}}
- {apiGroups: [""], resources: [pods], verbs: [list]}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ . }}, {{ . }}-reader], verbs: [get, create, patch]}
{{- end }}
{{- $owner := dict "labels" (dict "app.kubernetes.io/managed-by" .Release.Service)
  "annotations" (dict "meta.helm.sh/release-name" .Release.Name "meta.helm.sh/release-namespace" .Release.Namespace) }}
{{- $sets := list }}
{{- range include (print .Template.BasePath "/nodes.yaml") . | splitList "\n---\n" }}
{{- if eq (get (fromYaml .) "kind") "StatefulSet" }}
{{- $sets = append $sets (merge (fromYaml .) (dict "metadata" $owner)) }}
{{- end }}
{{- end }}
# In base64, because Kubernetes would expand the variables in the pod templates.
{{ include "souk.hook" (dict "root" . "name" "adopt" "events" "pre-upgrade,pre-rollback"
  "rules" (include "souk.adoptRules" (include "souk.set" .)) "env" (dict "SETS" (toJson $sets | b64enc))) }}
