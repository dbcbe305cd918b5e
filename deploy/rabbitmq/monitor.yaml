# Lets the Prometheus operator scrape the broker of cluster.yaml.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: rabbitmq, namespace: case2code}
spec:
  jobLabel: app.kubernetes.io/name
  selector: {matchLabels: {app.kubernetes.io/name: rabbitmq}}
  podMetricsEndpoints:
    - port: prometheus
      interval: 15s
      relabelings: [{sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}]
    - port: prometheus
      path: /metrics/detailed
      params: {family: [queue_coarse_metrics, queue_consumer_count]}
      interval: 15s
      relabelings: [{sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}]
