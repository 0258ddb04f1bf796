# SPDX-License-Identifier: Apache-2.0
{{- $set := include "souk.set" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: souk-controller
  labels: {app.kubernetes.io/name: souk}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: souk-controller
  labels: {app.kubernetes.io/name: souk}
rules:
  - {apiGroups: [apps], resources: [deployments], resourceNames: [souk-controller], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $set }}, {{ $set }}-reader], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets/scale, statefulsets/status], resourceNames: [{{ $set }}, {{ $set }}-reader], verbs: [patch]}
  - {apiGroups: [""], resources: [pods], verbs: [list, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $set }}-restored], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: souk-controller
  labels: {app.kubernetes.io/name: souk}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: souk-controller}
subjects:
  - {kind: ServiceAccount, name: souk-controller}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: souk-controller
  labels: {app.kubernetes.io/name: souk}
  {{- with int .Values.restore.generation }}
  annotations: {souk.dev/restore-generation: {{ quote . }}}
  {{- end }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  # The pod is ready once the cluster is as described, and moving shards can take hours.
  progressDeadlineSeconds: 86400
  selector:
    matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: controller}
  template:
    metadata:
      # A new pod for any change of the nodes, so that waiting for it waits for that change.
      {{- $annotations := dict "souk.dev/nodes-checksum" (include (print .Template.BasePath "/nodes.yaml") . | sha256sum) }}
      {{- include "souk.podMetadata" (list $ (dict "app.kubernetes.io/name" "souk" "app.kubernetes.io/component" "controller" "souk.dev/client" "true") $annotations) | nindent 6 }}
    spec:
      serviceAccountName: souk-controller
      {{- include "souk.pod" . | nindent 6 }}
      containers:
        - name: controller
          # The nodes' image, so that one which cannot be pulled or run stops no node.
          {{- include "souk.image" . | nindent 10 }}
          command: [bash, /etc/souk/manifest/controller.sh]
          env:
            - {name: STATEFULSET, value: {{ $set }}}
            {{- include "souk.domainEnv" . | nindent 12 }}
            - name: SOUK_ADDRESS
              value: {{ include "souk.seeds" (list . 7400) }}
            {{- if .Values.tls.clients }}
            {{- range $name, $value := include "souk.clientEnv" . | fromYaml }}
            - {name: {{ $name }}, value: {{ $value }}}
            {{- end }}
            {{- end }}
          readinessProbe:
            # A failure prints the reason, which becomes an event of the pod.
            exec: {command: [bash, -c, "cat /tmp/state && grep -qx ready /tmp/state"]}
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 1
          resources:
            requests: {cpu: 50m, memory: 256Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: manifest, mountPath: /etc/souk/manifest, readOnly: true}
            - {name: settings, mountPath: /etc/souk/settings, readOnly: true}
            {{- if .Values.tls.clients }}
            - {name: client-tls, mountPath: /etc/souk/client-tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: manifest
          configMap: {name: {{ include "souk.manifestName" . }}}
        - name: settings
          configMap: {name: {{ include "souk.settingsName" . }}}
        {{- if .Values.tls.clients }}
        - name: client-tls
          secret: {secretName: souk-client-tls, defaultMode: 288}
        {{- end }}
