# SPDX-License-Identifier: Apache-2.0
# The controller checks the settings in this map. The nodes have them in their pod template.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "souk.settingsName" . }}
  labels: {app.kubernetes.io/name: souk}
data:
  soukd.yaml: {{ include "souk.settings" . | toJson }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "souk.manifestName" . }}
  labels: {app.kubernetes.io/name: souk}
data: {{- include "souk.manifestData" . | nindent 2 }}
{{- if .Values.tls.clients }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: souk-client
  labels: {app.kubernetes.io/name: souk}
data: {{- include "souk.clientEnv" . | nindent 2 }}
{{- end }}
---
# Also without tls.clients, for pods of an earlier revision.
apiVersion: v1
kind: ConfigMap
metadata:
  name: souk-empty-crl
  labels: {app.kubernetes.io/name: souk}
data:
  ca.crl: {{ .Files.Get "files/empty.crl" | toJson }}
