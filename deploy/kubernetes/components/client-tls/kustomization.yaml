# SPDX-License-Identifier: Apache-2.0
# Mutual TLS with roles on the client port. Needs the Secrets souk-server-tls, for the nodes, and
# souk-client-tls, an operator's, for the Jobs. List it after the component backup.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: StatefulSet, name: souk}
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --tls-certificate=/etc/souk/server-tls/tls.crt
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --tls-key=/etc/souk/server-tls/tls.key
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --tls-client-authority=/etc/souk/server-tls/ca.crt
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --tls-client-crl=/etc/souk/server-tls/ca.crl
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --require-roles=true
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: server-tls, mountPath: /etc/souk/server-tls, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: server-tls, secret: {secretName: souk-server-tls, defaultMode: 288}}
  - target: {kind: Job, name: souk-apply}
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: SOUK_TLS_AUTHORITY, value: /etc/souk/client-tls/ca.crt}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: SOUK_TLS_CERTIFICATE, value: /etc/souk/client-tls/tls.crt}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: SOUK_TLS_KEY, value: /etc/souk/client-tls/tls.key}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: client-tls, mountPath: /etc/souk/client-tls, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: client-tls, secret: {secretName: souk-client-tls, defaultMode: 288}}
  - target: {kind: CronJob, name: souk-backup}
    patch: |-
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: {name: SOUK_TLS_AUTHORITY, value: /etc/souk/client-tls/ca.crt}
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: {name: SOUK_TLS_CERTIFICATE, value: /etc/souk/client-tls/tls.crt}
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: {name: SOUK_TLS_KEY, value: /etc/souk/client-tls/tls.key}
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/volumeMounts/-
        value: {name: client-tls, mountPath: /etc/souk/client-tls, readOnly: true}
      - op: add
        path: /spec/jobTemplate/spec/template/spec/volumes/-
        value: {name: client-tls, secret: {secretName: souk-client-tls, defaultMode: 288}}
