{{- if not .Values.serviceAccount.existing }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "case2code.name" (list . "storage") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
  annotations: {{ toJson .Values.serviceAccount.annotations }}
{{- end }}
{{- $volume := .Values.volume }}
{{- if and $volume.enabled (not $volume.existingClaim) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "case2code.name" (list . "data") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
  annotations: {helm.sh/resource-policy: keep} # it holds the samples
spec:
  accessModes: [{{ $volume.accessMode }}]
  resources: {requests: {storage: {{ $volume.size }} }}
  {{- with $volume.storageClass | default .Values.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- end }}
