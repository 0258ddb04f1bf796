# SPDX-License-Identifier: Apache-2.0
{{- $monitoring := .Values.monitoring }}
{{- $labels := merge (dict "app.kubernetes.io/name" "souk") $monitoring.labels }}
{{- if $monitoring.serviceMonitor }}
---
# Only souk-peers has the port admin, and it also lists nodes that are not ready.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: souk
  labels: {{ toJson $labels }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {app.kubernetes.io/name: souk}
  endpoints:
    - port: admin
{{- end }}
{{- if $monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: souk
  labels: {{ toJson $labels }}
spec: {{- .Files.Get "files/alerts.yaml" | nindent 2 }}
{{- end }}
{{- if $monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: souk-dashboard
  labels: {app.kubernetes.io/name: souk, grafana_dashboard: "1"}
data:
  souk.json: {{ .Files.Get "files/dashboard.json" | toJson }}
{{- end }}
