{{- if not .Values.existingSecret }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace (print .Release.Name "-passwords") }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "case2code.name" (list . "passwords") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
data:
  {{- range list "BROKER_PASSWORD" "EXEC_BROKER_PASSWORD" "SERVE_TOKEN" }}
  {{ . }}: {{ dig "data" . (randAlphaNum 32 | b64enc) $stored }}
  {{- end }}
{{- end }}
{{- if .Values.llm.apiKey }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "case2code.name" (list . "llm") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
data:
  OPENAI_API_KEY: {{ b64enc .Values.llm.apiKey | quote }}
{{- end }}
