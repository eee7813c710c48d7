apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-nodes
  # Empty nodes form a cluster only when all of them are running.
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
      automountServiceAccountToken: false
      enableServiceLinks: false # otherwise nodes read variables such as WEIR_PORT as settings
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "weir.labels" . | nindent 14 }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: weir
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve]
          env:
            - name: WEIR_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: WEIR_ADVERTISE # the stable name of the pod, because its IP address can change
              value: $(WEIR_NODE_ID).{{ .Release.Name }}-nodes
            - name: WEIR_DATA
              value: /data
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
            {{- if dig "limits" "memory" "" .Values.resources }}
            - name: GOMEMLIMIT
              value: {{ include "weir.heap" . | quote }}
            {{- end }}
            {{- range $name, $value := .Values.settings }}
            - name: WEIR_{{ $name | upper | replace "-" "_" }}
              value: {{ $value | quote }}
            {{- end }}
          {{- with .Values.kms }}
          envFrom:
            - secretRef:
                name: {{ . }}
          {{- end }}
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
          # Copying the state from another node can take long; /startupz returns 200 once it is complete.
          startupProbe:
            httpGet:
              path: /startupz
              port: http
              scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls "") }}
            periodSeconds: 2
            failureThreshold: 1800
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
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: keys
              mountPath: /keys
              readOnly: true
            {{- if .Values.tls }}
            - name: tls
              mountPath: /tls
              readOnly: true
            {{- end }}
      volumes:
        - name: keys
          secret:
            secretName: {{ .Values.keys }}
            defaultMode: 0440
            items:
              - key: cluster-key
                path: cluster-key
        {{- if .Values.tls }}
        - name: tls
          secret:
            secretName: {{ .Values.tls }}
            defaultMode: 0440
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
