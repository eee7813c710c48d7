# For clients: routes to any ready node.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "weir.labels" . | nindent 4 }}
  ports:
    - name: http
      port: {{ .Values.service.port }}
      targetPort: http
---
# For the nodes: DNS names of all pods, even before they are ready, so that they can find each other.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "weir.labels" . | nindent 4 }}
  ports:
    - name: http
      port: 8420
    - name: cluster
      port: 8421
    - name: gossip
      port: 8422
    - name: gossip-udp
      port: 8422
      protocol: UDP
{{- if .Values.federation.advertise }}
---
# For the partners of connectors.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-federation
  labels: {{- include "weir.labels" . | nindent 4 }}
  {{- with .Values.federation.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.federation.service.type }}
  {{- if ne .Values.federation.service.type "ClusterIP" }}
  externalTrafficPolicy: Local # keeps the source address, by which a node limits handshakes
  {{- end }}
  selector: {{- include "weir.labels" . | nindent 4 }}
  ports:
    - name: federation
      port: {{ .Values.federation.service.port }}
      targetPort: federation
{{- end }}
