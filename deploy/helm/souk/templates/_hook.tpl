{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{- define "souk.hookMetadata" -}}
name: souk-{{ (first .).name }}
labels: {app.kubernetes.io/name: souk}
annotations:
  helm.sh/hook: {{ (first .).events }}
  helm.sh/hook-weight: {{ last . | quote }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{/* A Job that runs files/NAME.sh with a Role of its own. Takes a dict of root, name, events, rules and env. */}}
{{- define "souk.hook" -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "souk.hookMetadata" (list . -2) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "souk.hookMetadata" (list . -2) | nindent 2 }}
rules: {{- .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "souk.hookMetadata" (list . -1) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: souk-{{ .name }}}
subjects:
  - {kind: ServiceAccount, name: souk-{{ .name }}}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "souk.hookMetadata" (list . 0) | nindent 2 }}
spec:
  backoffLimit: 2
  template:
    metadata: {{- include "souk.podMetadata" (list .root dict dict) | nindent 6 }}
    spec:
      restartPolicy: Never
      serviceAccountName: souk-{{ .name }}
      {{- include "souk.pod" .root | nindent 6 }}
      containers:
        - name: {{ .name }}
          {{- include "souk.image" .root | nindent 10 }}
          command: [bash, -c, {{ print (.root.Files.Get "files/api.bash") (printf "files/%s.sh" .name | .root.Files.Get) | toJson }}]
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            {{- range $name, $value := .env }}
            - {name: {{ $name }}, value: {{ quote $value }}}
            {{- end }}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 128Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
{{- end }}
