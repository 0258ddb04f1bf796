# SPDX-License-Identifier: Apache-2.0
{{- if eq .Values.tls.source "cert-manager" }}
{{- if not .Values.tls.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: souk-self-signed
  labels: {app.kubernetes.io/name: souk}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: souk-ca
  labels: {app.kubernetes.io/name: souk}
spec:
  isCA: true
  commonName: Souk CA
  secretName: souk-ca
  duration: 87600h
  # Nodes trust one CA, so a renewal must keep its key.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: souk-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: souk-ca
  labels: {app.kubernetes.io/name: souk}
spec:
  ca: {secretName: souk-ca}
{{- end }}
{{- $server := dict }}
{{- range include "souk.hosts" . | splitList "," }}
{{- $key := ternary "ipAddresses" "dnsNames" (regexMatch ":|^[0-9.]+$" .) }}
{{- $_ := set $server $key (append (get $server $key | default list) .) }}
{{- end }}
{{- range $name, $names := dict
  "peer" (dict "dnsNames" (list "peer.souk"))
  "server" $server
  "client" (dict "uris" (list "souk://role/operator")) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: souk-{{ $name }}-tls
  labels: {app.kubernetes.io/name: souk}
spec:
  commonName: souk-{{ $name }}
  secretName: souk-{{ $name }}-tls
  {{- toYaml $names | nindent 2 }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {{ $.Values.tls.issuerRef | default (dict "name" "souk-ca") | toJson }}
{{- end }}
{{- end }}
