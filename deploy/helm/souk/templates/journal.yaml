# SPDX-License-Identifier: Apache-2.0
{{- if .Values.backup.journal }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: souk-journal
  labels: {app.kubernetes.io/name: souk}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: journal}
  template:
    metadata:
      {{- include "souk.podMetadata" (list $ (dict "app.kubernetes.io/name" "souk" "app.kubernetes.io/component" "journal" "souk.dev/client" "true") dict) | nindent 6 }}
    spec:
      # Both commands can be killed at any time, and resume.
      terminationGracePeriodSeconds: 1
      {{- include "souk.serviceAccount" $ | nindent 6 }}
      {{- include "souk.pod" . | nindent 6 }}
      containers:
        - name: journal
          {{- include "souk.image" . | nindent 10 }}
          # The replay does nothing unless the cluster has just been restored.
          command: [bash, -euc, 'souk backup replay "$RESTORE_LOCATION" --retry-for 2h; exec souk backup journal "$SOUK_BACKUP_LOCATION"']
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: SOUK_ADDRESS, value: "souk.$(NAMESPACE).svc:7400"}
            - {name: RESTORE_LOCATION, value: {{ include "souk.restoreLocation" . | quote }}}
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
