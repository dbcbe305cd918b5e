{{/* The labels of all objects of this release, for a YAML table in braces. */}}
{{- define "case2code.labels" -}}
app.kubernetes.io/part-of: case2code, app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{/* The labels of one kind of pod. Arguments: the context, and the kind. */}}
{{- define "case2code.labelsOf" -}}
{{- $kind := index . 1 -}}
{{- $key := eq $kind "rabbitmq" | ternary "app.kubernetes.io/name" "app" -}}
{ {{ $key }}: {{ $kind }}, {{ include "case2code.labels" (first .) }} }
{{- end }}

{{/* Selects pods of this release. Arguments: the context, and their kinds. */}}
{{- define "case2code.selector" -}}
{ matchLabels: { {{ include "case2code.labels" (first .) }} }, matchExpressions: [{key: app, operator: In, values: {{ toJson (rest .) }} }] }
{{- end }}

{{/* Arguments: the context, and the end of the object's name. */}}
{{- define "case2code.name" -}}
name: {{ (first .).Release.Name }}-{{ last . }}
namespace: {{ quote (first .).Release.Namespace }}
{{- end }}

{{- define "case2code.passwords" -}}
{{ .Values.existingSecret | default (print .Release.Name "-passwords") | quote }}
{{- end }}
