{{- define "weir.labels" -}}
app.kubernetes.io/name: weir
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The gossip addresses of all nodes. */}}
{{- define "weir.join" -}}
{{- $all := list -}}
{{- range $i := until (int .Values.replicas) -}}
{{- $all = append $all (printf "%s-%d.%s-nodes:8422" $.Release.Name $i $.Release.Name) -}}
{{- end -}}
{{- join "," $all -}}
{{- end }}

{{/* Two thirds of the memory limit in bytes, for GOMEMLIMIT. The rest is for memory-mapped tables of the storage engine. */}}
{{- define "weir.heap" -}}
{{- $limit := toString .Values.resources.limits.memory -}}
{{- $unit := regexFind "[A-Za-z]*$" $limit -}}
{{- $bytes := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- if not (hasKey $bytes $unit) -}}
{{- fail (printf "resources.limits.memory: %q has an unknown unit; write it as 2Gi or 2048Mi" $limit) -}}
{{- end -}}
{{- divf (mulf (trimSuffix $unit $limit) (get $bytes $unit) 2) 3 | floor | int64 -}}
{{- end }}

{{/* The service account of the pods; empty for the default of the namespace. */}}
{{- define "weir.serviceAccount" -}}
{{- if (.Values.serviceAccount).name -}}
{{- .Values.serviceAccount.name -}}
{{- else if (.Values.serviceAccount).create -}}
{{- .Release.Name -}}
{{- end -}}
{{- end }}
