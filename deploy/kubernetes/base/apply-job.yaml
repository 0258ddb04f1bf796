# SPDX-License-Identifier: Apache-2.0
# Runs apply.sh. Its account can read and set the number of pods, and nothing else.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: souk-apply
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: souk-apply
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [souk, souk-reader]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: souk-apply
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: souk-apply}
subjects:
  - {kind: ServiceAccount, name: souk-apply}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: souk-apply
spec:
  # A Job cannot be changed, so it has to be gone before the next manifest is applied.
  ttlSecondsAfterFinished: 300
  podFailurePolicy:
    rules:
      # The manifest is invalid; trying again will not help.
      - action: FailJob
        onExitCodes: {operator: In, values: [2]}
  template:
    metadata:
      labels: {app.kubernetes.io/component: apply, souk.dev/client: "true"}
    spec:
      serviceAccountName: souk-apply
      restartPolicy: Never
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: apply
          image: souk
          command: [bash, /etc/souk/manifest/apply.sh, /etc/souk/manifest/cluster.yaml]
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: DOMAIN
              value: souk-peers.$(NAMESPACE).svc
            # The seeds, because scaling in never removes them.
            - name: SOUK_ADDRESS
              value: souk-0.$(DOMAIN):7400,souk-1.$(DOMAIN):7400,souk-2.$(DOMAIN):7400
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: manifest, mountPath: /etc/souk/manifest, readOnly: true}
      volumes:
        - name: manifest
          configMap: {name: souk-manifest}
