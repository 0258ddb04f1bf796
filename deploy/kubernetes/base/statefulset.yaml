# SPDX-License-Identifier: Apache-2.0
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: souk
spec:
  # No replicas field: the Job souk-apply sets it from the manifest, after draining.
  serviceName: souk-peers
  # A node is ready only together with a majority, so pods must not wait for each other.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: node}
  template:
    metadata:
      labels: {app.kubernetes.io/component: node}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7402"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: node}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: node}
      containers:
        - name: soukd
          image: souk
          command: [soukd]
          args:
            - --config=/etc/souk/settings/soukd.yaml
            - --name=$(POD)
            - --zone=$(ZONE)
            - --peer-advertise=$(POD).$(DOMAIN)
            - --join=souk-0.$(DOMAIN):7401,souk-1.$(DOMAIN):7401,souk-2.$(DOMAIN):7401
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: DOMAIN
              value: souk-peers.$(NAMESPACE).svc
            # Empty unless Kubernetes copies the label from the machine to the pod.
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
          ports:
            - {name: grpc, containerPort: 7400}
            - {name: peer, containerPort: 7401}
            - {name: admin, containerPort: 7402}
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
          resources:
            requests: {cpu: "1", memory: 4Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/souk}
            - {name: settings, mountPath: /etc/souk/settings, readOnly: true}
            - {name: peer-tls, mountPath: /etc/souk/peer-tls, readOnly: true}
      volumes:
        - name: settings
          configMap: {name: souk-settings}
        - name: peer-tls
          secret: {secretName: souk-peer-tls, defaultMode: 288} # 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
