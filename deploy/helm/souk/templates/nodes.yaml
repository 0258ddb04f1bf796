# SPDX-License-Identifier: Apache-2.0
{{- $v := .Values }}
{{- /* With readers=0, a StatefulSet that exists stays, for souk-controller to drain and scale to 0. */}}
{{- $readers := or (int $v.readers) (lookup "apps/v1" "StatefulSet" .Release.Namespace (print (include "souk.set" .) "-reader")) }}
{{- range $component := ternary (list "node") (list "node" "reader") (not $readers) }}
{{- $voters := eq $component "node" }}
{{- $suffix := ternary "" "-reader" $voters }}
{{- $restores := and $voters $v.restore.backup }}
{{- $labels := dict "app.kubernetes.io/name" "souk" "app.kubernetes.io/component" $component }}
{{- with int $v.restore.generation }}{{ $_ := set $labels "souk.dev/restore-generation" (toString .) }}{{ end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "souk.set" $ }}{{ $suffix }}
  labels: {app.kubernetes.io/name: souk}
spec:
  # No replicas field: souk-controller sets it from the manifest, after draining.
  serviceName: souk-peers
  # A node is ready only together with a majority, so pods must not wait for each other.
  podManagementPolicy: Parallel
  # Above every ordinal: Kubernetes stops no pod, and recreates one from the revision that
  # souk-controller has chosen. See files/rollout.jq.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1000}}
  minReadySeconds: {{ $v.minReadySeconds }}
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      # The settings are not in a ConfigMap, which Helm would delete while an earlier revision still needs it.
      {{- $annotations := dict "prometheus.io/scrape" "true" "prometheus.io/port" "7402" "souk.dev/settings" (include "souk.settings" $) }}
      {{- include "souk.podMetadata" (list $ $labels $annotations) | nindent 6 }}
    spec:
      {{- include "souk.serviceAccount" $ | nindent 6 }}
      terminationGracePeriodSeconds: 120
      {{- include "souk.pod" $ | nindent 6 }}
      {{- with $v.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary $v.zoneSpread "ScheduleAnyway" $voters }}
          labelSelector:
            matchLabels: {{ toJson $labels }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ toJson $labels }}
      {{- if $restores }}
      initContainers:
        - {{- include "souk.restoreContainer" $ | nindent 10 }}
      {{- end }}
      containers:
        - name: soukd
          {{- include "souk.image" $ | nindent 10 }}
          command: [soukd]
          args:
            {{- include "souk.nodeArgs" $ | nindent 12 }}
            {{- if $v.tls.clients }}
            - --tls-certificate=/etc/souk/server-tls/tls.crt
            - --tls-key=/etc/souk/server-tls/tls.key
            - --tls-client-authority=/etc/souk/server-tls/ca.crt
            - --tls-client-crl=/etc/souk/server-tls/ca.crl
            - --require-roles=true
            {{- end }}
          env: {{- include "souk.nodeEnv" $ | nindent 12 }}
          ports:
            - {name: grpc, containerPort: 7400}
            - {name: peer, containerPort: 7401}
            - {name: admin, containerPort: 7402}
            {{- with include "souk.httpPort" $ }}
            - {name: http, containerPort: {{ . }}}
            {{- end }}
          # Liveness answers while the node joins and replays, so there is no startup probe.
          livenessProbe:
            httpGet: {path: /health/live, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: admin}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            # Keeps serving until the Service has stopped sending new connections.
            preStop: {sleep: {seconds: 5}}
          resources: {{ ternary dict $v.readerResources $voters | default $v.resources | toJson }}
          volumeMounts:
            {{- include "souk.nodeMounts" $ | nindent 12 }}
            {{- if $v.tls.clients }}
            - {name: server-tls, mountPath: /etc/souk/server-tls, readOnly: true}
            {{- end }}
      volumes:
        - name: settings
          downwardAPI:
            items: [{path: soukd.yaml, fieldRef: {fieldPath: "metadata.annotations['souk.dev/settings']"}}]
        - name: peer-tls
          secret: {secretName: souk-peer-tls, defaultMode: 288} # 0440
        {{- if $v.tls.clients }}
        # A node needs a revocation list. The Secret's ca.crl, if it has one, replaces the empty one.
        - name: server-tls
          projected:
            defaultMode: 288
            sources:
              - configMap: {name: souk-empty-crl}
              - secret: {name: souk-server-tls}
        {{- end }}
        {{- if $restores }}
        # Optional, so that a pod of this revision still starts after the restore, when the map is gone.
        - name: manifest
          configMap: {name: {{ include "souk.manifestName" $ }}, optional: true}
        - {{ include "souk.scratchVolume" $ }}
        {{- if not (include "souk.restoreLocation" $) }}
        - name: backups
          persistentVolumeClaim: {claimName: souk-backups, readOnly: true}
        {{- end }}
        {{- end }}
  # Immutable, like the selector, serviceName and podManagementPolicy: keep them as release 0.2 had them.
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {app.kubernetes.io/name: souk}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $v.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote $v.storage.size }}}
---
# For clients: ready pods only. Any node answers any request.
apiVersion: v1
kind: Service
metadata:
  name: souk{{ $suffix }}
  labels: {app.kubernetes.io/name: souk}
spec:
  selector: {{ toJson $labels }}
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
    {{- with include "souk.httpPort" $ }}
    - {name: http, port: {{ . }}, targetPort: http}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: souk{{ $suffix }}
  labels: {app.kubernetes.io/name: souk}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson $labels }}
{{- end }}
