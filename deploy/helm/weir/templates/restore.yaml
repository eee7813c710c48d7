{{- if (.Values.restore).from }}
{{- if .Release.IsUpgrade }}
{{- fail "restore.from would stop all nodes; use it only with helm install, and upgrade with --set restore.from=" }}
{{- end }}
# The volume of the first node. The StatefulSet finds it by its name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ .Release.Name }}-0
  labels: {{- include "weir.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec: {{- include "weir.claim" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-restore
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  backoffLimit: 0 # a second attempt needs an empty volume
  # The pod lacks the labels of the nodes, so that no service selects it.
  template:
    {{- with .Values.podAnnotations }}
    metadata:
      annotations: {{- toYaml . | nindent 8 }}
    {{- end }}
    spec:
      restartPolicy: Never
      {{- include "weir.pod" . | nindent 6 }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity:
        nodeAffinity: {{- toYaml . | nindent 10 }}
      {{- end }}
      containers:
        - name: weir
          {{- include "weir.container" . | nindent 10 }}
          args:
            - backup
            - restore
            - {{ .Values.restore.from | quote }}
            - --data=/data
            - --node-id={{ .Release.Name }}-0
            {{- range $name, $value := pick (.Values.settings | default dict) "files" "s3-iam-role" "s3-allow-plain-http" }}
            - {{ printf "--%s=%v" $name $value | quote }}
            {{- end }}
            {{- range .Values.restore.args }}
            - {{ . | quote }}
            {{- end }}
          env: {{- include "weir.env" . | nindent 12 }}
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: data-{{ .Release.Name }}-0
        {{- include "weir.volumes" . | nindent 8 }}
{{- end }}
