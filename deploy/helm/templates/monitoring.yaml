{{- if .Values.monitors.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "case2code.name" (list . "case2code") | nindent 2 }}
  labels: {{ toJson .Values.monitors.labels }}
spec:
  jobLabel: app.kubernetes.io/part-of # sets job="case2code", which the alerts use
  selector: {{ include "case2code.selector" (list . "run" "worker-llm" "worker-exec" "serve") }}
  podMetricsEndpoints:
    - port: metrics
      interval: 15s
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
        - {action: labeldrop, regex: endpoint} # the operator's label would replace ours, which names an LLM server
{{- if not .Values.broker.existing.secret }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "case2code.name" (list . "rabbitmq") | nindent 2 }}
  labels: {{ toJson .Values.monitors.labels }}
spec:
  jobLabel: app.kubernetes.io/name
  selector: {matchLabels: {{ include "case2code.labelsOf" (list . "rabbitmq") }} }
  podMetricsEndpoints:
    - {port: prometheus, interval: 15s, relabelings: [{sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}]}
    - port: prometheus
      path: /metrics/detailed
      params: {family: [queue_coarse_metrics, queue_consumer_count]}
      interval: 15s
      relabelings: [{sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}]
{{- end }}
{{- if .Values.monitors.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "case2code.name" (list . "case2code") | nindent 2 }}
  labels: {{ toJson .Values.monitors.labels }}
spec:
  {{- .Files.Get "generated/alerts.yml" | nindent 2 }}
{{- end }}
{{- end }}
{{- if .Values.dashboards.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "case2code.name" (list . "dashboards") | nindent 2 }}
  labels: {{ toJson .Values.dashboards.labels }}
data:
  {{- (.Files.Glob "generated/dashboards/*").AsConfig | nindent 2 }}
{{- end }}
