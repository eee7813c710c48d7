apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  replicas: {{ if (.Values.restore).from }}0{{ else }}{{ .Values.replicas }}{{ end }}
  serviceName: {{ .Release.Name }}-nodes
  # A node is ready only when a majority is running, so no pod may wait for another one.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "weir.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "weir.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # A node transfers leadership and finishes its requests before it exits.
      terminationGracePeriodSeconds: 60
      {{- include "weir.pod" . | nindent 6 }}
      topologySpreadConstraints:
        {{- $selector := dict "matchLabels" (include "weir.labels" . | fromYaml) }}
        {{- range .Values.topologySpreadConstraints }}
        - {{ merge (dict) . (dict "labelSelector" (.labelSelector | default $selector)) | toYaml | indent 10 | trim }}
        {{- else }}
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {{- toYaml $selector | nindent 12 }}
        {{- end }}
        {{- end }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if not (.Values.affinity).podAntiAffinity }}
        # The scheduler ignores both constraints for machines that have no zone label.
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {{- toYaml $selector | nindent 18 }}
        {{- end }}
      containers:
        - name: weir
          {{- include "weir.container" . | nindent 10 }}
          args: [serve]
          env:
            - name: WEIR_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: WEIR_ADVERTISE # the stable name of the pod, because its IP address can change
              value: $(WEIR_NODE_ID).{{ .Release.Name }}-nodes
            - name: WEIR_LISTEN
              value: 0.0.0.0:8420
            - name: WEIR_CLUSTER_LISTEN
              value: 0.0.0.0:8421
            - name: WEIR_GOSSIP_LISTEN
              value: 0.0.0.0:8422
            - name: WEIR_JOIN
              value: {{ include "weir.join" . }}
            - name: WEIR_BOOTSTRAP_EXPECT
              value: {{ .Values.replicas | quote }}
            - name: WEIR_CLUSTER_KEY_FILE
              value: /keys/cluster-key
            {{- range $name, $key := dict "WEIR_ROOT_KEY" "root-key" "WEIR_HOST_KEY" "host-key" }}
            - name: {{ $name }}
              valueFrom:
                secretKeyRef:
                  name: {{ $.Values.keys }}
                  key: {{ $key }}
                  optional: true
            {{- end }}
            {{- if .Values.tls }}
            - name: WEIR_TLS_CERT
              value: /tls/tls.crt
            - name: WEIR_TLS_KEY
              value: /tls/tls.key
            {{- else }}
            - name: WEIR_ALLOW_PLAIN_HTTP
              value: "true"
            {{- end }}
            {{- with .Values.federation.advertise }}
            - name: WEIR_FEDERATION_LISTEN
              value: 0.0.0.0:8423
            - name: WEIR_FEDERATION_ADVERTISE
              value: {{ . | quote }}
            {{- end }}
            {{- include "weir.env" . | nindent 12 }}
          ports:
            - name: http
              containerPort: 8420
            - name: cluster
              containerPort: 8421
            - name: gossip
              containerPort: 8422
            - name: gossip-udp
              containerPort: 8422
              protocol: UDP
            {{- if .Values.federation.advertise }}
            - name: federation
              containerPort: 8423
            {{- end }}
          # A node gets a day to copy the state and to find a majority, because a restart begins the copy again.
          startupProbe:
            httpGet:
              path: /startupz
              port: http
              scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls "") }}
            periodSeconds: 2
            failureThreshold: 43200
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls "") }}
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls "") }}
            periodSeconds: 2
            failureThreshold: 2
      volumes: {{- include "weir.volumes" . | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec: {{- include "weir.claim" . | nindent 8 }}
