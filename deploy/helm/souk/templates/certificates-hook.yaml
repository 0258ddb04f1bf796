# SPDX-License-Identifier: Apache-2.0
{{- define "souk.certificatesHook" -}}
name: souk-certificates
labels: {app.kubernetes.io/name: souk}
annotations:
  helm.sh/hook: pre-install,pre-upgrade
  helm.sh/hook-weight: {{ quote . }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
{{- if eq .Values.tls.source "generate" }}
# The Secrets are not part of the release, so no upgrade, rollback or sync replaces them.
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "souk.certificatesHook" -2 | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "souk.certificatesHook" -2 | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [souk-authority, souk-peer-tls, souk-server-tls, souk-client-tls]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "souk.certificatesHook" -1 | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: souk-certificates}
subjects:
  - {kind: ServiceAccount, name: souk-certificates}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "souk.certificatesHook" 0 | nindent 2 }}
spec:
  backoffLimit: 2
  template:
    metadata: {{- include "souk.podMetadata" (list $ dict dict) | nindent 6 }}
    spec:
      restartPolicy: Never
      serviceAccountName: souk-certificates
      {{- include "souk.pod" . | nindent 6 }}
      containers:
        - name: certificates
          {{- include "souk.image" . | nindent 10 }}
          command: [bash, -c, {{ print (.Files.Get "files/api.bash") (.Files.Get "files/certificates.sh") | toJson }}]
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: HOSTS, value: {{ include "souk.hosts" . | quote }}}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 128Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
{{- end }}
