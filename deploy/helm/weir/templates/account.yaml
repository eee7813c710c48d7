{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "weir.serviceAccount" . }}
  labels: {{- include "weir.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- else if (.Values.serviceAccount).annotations }}
{{- fail "serviceAccount.annotations requires serviceAccount.create; set it, or annotate your own account" }}
{{- end }}
