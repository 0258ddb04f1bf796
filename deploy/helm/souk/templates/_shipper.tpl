{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* The Deployment souk-NAME, which stores the changes between backups. Takes (list $ NAME).
The template souk.NAMECommand has the container's command, followed by its env. */}}
{{- define "souk.shipper" -}}
{{- $name := last . }}
{{- with first . -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: souk-{{ $name }}
  labels: {app.kubernetes.io/name: souk}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: {{ $name }}}
  template:
    metadata:
      {{- include "souk.podMetadata" (list . (dict "app.kubernetes.io/name" "souk" "app.kubernetes.io/component" $name "souk.dev/client" "true") dict) | nindent 6 }}
    spec:
      # Both commands can be killed at any time, and resume.
      terminationGracePeriodSeconds: 1
      {{- include "souk.serviceAccount" . | nindent 6 }}
      {{- include "souk.pod" . | nindent 6 }}
      containers:
        - name: {{ $name }}
          {{- include "souk.image" . | nindent 10 }}
          {{- include (print "souk." $name "Command") . | nindent 10 }}
            {{- include "souk.locationEnv" . | nindent 12 }}
          envFrom:
            - configMapRef: {name: souk-client, optional: true}
            {{- include "souk.rcloneSecret" . | nindent 12 }}
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: client-tls, mountPath: /etc/souk/client-tls, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: client-tls
          secret: {secretName: souk-client-tls, defaultMode: 288, optional: true}
{{- end }}
{{- end }}
