{{- $labels := include "case2code.labelsOf" (list . "worker-llm") }}
{{- $own := .Values.workerLlm }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "case2code.name" (list . "worker-llm") | nindent 2 }}
  labels: {{ $labels }}
spec:
  {{- if not .Values.keda.enabled }}
  replicas: {{ int $own.replicas }}
  {{- end }}
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 25%}} # old pods go first, because the nodes may be full
  selector: {matchLabels: {{ $labels }} }
  template:
    metadata:
      labels: {{ include "case2code.podLabels" (list . $own $labels) }}
      {{- $annotations := default dict $own.podAnnotations | deepCopy }}
      {{- with .Values.llm.apiKey }}
        {{- /* A new key restarts the workers. */}}
        {{- $_ := set $annotations "checksum/key" (sha256sum . | trunc 8) }}
      {{- end }}
      {{- with $annotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 1140 # it waits for the answers that are paid for, and a request may take 18 minutes
      {{- include "case2code.pod" (list . $own) | nindent 6 }}
      securityContext:
        {{- include "case2code.user" . | nindent 8 }}
        {{- if $own.volumes }}
        fsGroup: 10001 # lets the process write to them
        fsGroupChangePolicy: OnRootMismatch
        {{- end }}
      containers:
        - name: case2code
          {{- include "case2code.image" (list . "worker-llm") | nindent 10 }}
          {{- include "case2code.process" . | nindent 10 }}
          resources: {{ toJson $own.resources }}
          {{- $llm := .Values.llm }}
          args:
            {{- $servers := dict "llm-url" $llm.urls "model" (compact (list $llm.model)) }}
            {{- include "case2code.flags" (merge $servers $own.settings) | nindent 12 }}
          {{- if or $llm.apiKey $llm.existingSecret }}
          envFrom:
            - secretRef: {name: {{ $llm.existingSecret | default (print .Release.Name "-llm") | quote }}}
          {{- end }}
          env:
            {{- include "case2code.brokerUrl" (list . "case2code") | nindent 12 }}
            {{- include "case2code.env" $own.env | indent 12 }}
          {{- with $own.volumeMounts }}
          volumeMounts: {{ toJson . }}
          {{- end }}
      {{- with $own.volumes }}
      volumes: {{ toJson . }}
      {{- end }}
