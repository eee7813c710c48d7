{{/*
The parts that the nodes and the job of a restore share.

helm upgrade --reuse-values omits the defaults of values that the installed chart did not have. So templates read
nested ones as (.Values.backup).existingClaim, which allows a missing parent.
*/}}

{{- define "weir.pod" -}}
automountServiceAccountToken: {{ (.Values.serviceAccount).automountToken | default false }}
{{- with include "weir.serviceAccount" . }}
serviceAccountName: {{ . }}
{{- end }}
enableServiceLinks: false # otherwise nodes read variables such as WEIR_PORT as settings
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "weir.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- with .Values.kms }}
envFrom:
  - secretRef:
      name: {{ . }}
{{- end }}
resources: {{- toYaml .Values.resources | nindent 2 }}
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
  {{- if (.Values.backup).existingClaim }}
  - name: backups
    mountPath: /backups
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "weir.env" -}}
- name: WEIR_DATA
  value: /data
{{- if dig "limits" "memory" "" .Values.resources }}
- name: GOMEMLIMIT
  value: {{ include "weir.heap" . | quote }}
{{- end }}
{{- range $name, $value := .Values.settings }}
- name: WEIR_{{ $name | upper | replace "-" "_" }}
  value: {{ $value | quote }}
{{- end }}
{{- if and (.Values.backup).existingClaim (not (hasKey (.Values.settings | default dict) "backup-to")) }}
- name: WEIR_BACKUP_TO
  value: /backups
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "weir.volumes" -}}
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
{{- with (.Values.backup).existingClaim }}
- name: backups
  persistentVolumeClaim:
    claimName: {{ . }}
{{- end }}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* Kubernetes rejects an upgrade that changes the claims of a StatefulSet. */}}
{{- define "weir.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.class }}
storageClassName: {{ . }}
{{- end }}
resources:
  requests:
    storage: {{ .Values.storage.size }}
{{- end }}
