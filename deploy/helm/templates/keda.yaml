{{- if .Values.keda.enabled }}
{{- $ownBroker := printf `namespace="%s", pod="%s-rabbitmq-0"` .Release.Namespace .Release.Name }}
{{- $broker := .Values.keda.brokerSelector | default $ownBroker }}
{{- $exec := dict "own" .Values.workerExec "queues" "inputs" "messages" (mul 50 .Values.workerExec.sandboxes) }}
{{- $llm := dict "own" .Values.workerLlm "queues" "functions|repairs|reviews|attempts" "messages" 500 }}
{{- range $name, $worker := dict "worker-exec" $exec "worker-llm" $llm }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  {{- include "case2code.name" (list $ $name) | nindent 2 }}
  labels: { {{ include "case2code.labels" $ }} }
spec:
  scaleTargetRef: {name: {{ $.Release.Name }}-{{ $name }}}
  minReplicaCount: {{ int $worker.own.replicas }}
  maxReplicaCount: {{ int $worker.own.maxReplicas }}
  triggers:
    - type: prometheus
      metadata:
        serverAddress: {{ quote $.Values.keda.prometheusUrl }}
        threshold: {{ quote $worker.messages }} # for each pod
        # Messages that workers hold count too. Those of a stopped run do not, because its queues have no consumers.
        query: |
          sum(
            max by (queue) (rabbitmq_detailed_queue_messages{ {{ $broker }}, queue=~".+\\.({{ $worker.queues }})" })
            and on (queue) rabbitmq_detailed_queue_consumers{ {{ $broker }} } > 0
          ) or vector(0)
{{- end }}
{{- end }}
