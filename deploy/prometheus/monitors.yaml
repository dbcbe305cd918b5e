# Written by deploy/generate.py from the chart; do not edit.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: case2code, namespace: case2code}
spec:
  jobLabel: app.kubernetes.io/part-of
  selector:
    matchExpressions:
    - key: app
      operator: In
      values: [submit, sink, worker-llm, worker-exec, serve]
  podMetricsEndpoints:
  - port: metrics
    interval: 15s
    relabelings:
    - sourceLabels: [__meta_kubernetes_pod_name]
      targetLabel: instance
    - {action: labeldrop, regex: endpoint}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: rabbitmq, namespace: case2code}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {app.kubernetes.io/name: rabbitmq}
  podMetricsEndpoints:
  - port: prometheus
    interval: 15s
    relabelings:
    - sourceLabels: [__meta_kubernetes_pod_name]
      targetLabel: instance
  - port: prometheus
    path: /metrics/detailed
    params:
      family: [queue_coarse_metrics, queue_consumer_count]
    interval: 15s
    relabelings:
    - sourceLabels: [__meta_kubernetes_pod_name]
      targetLabel: instance
