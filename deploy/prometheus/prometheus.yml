# For one machine with compose. On Kubernetes PodMonitors do this.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [/etc/prometheus/alerts.yml]
alerting:
  alertmanagers:
    - file_sd_configs: [{files: ["/etc/prometheus/alertmanagers/*.yml"]}]
scrape_configs:
  - job_name: case2code
    dns_sd_configs:
      - {names: [coordinator, worker-llm, worker-exec, serve], type: A, port: 9090, refresh_interval: 5s}
    relabel_configs: # the name of an instance: worker-exec 172.18.0.5
      - source_labels: [__meta_dns_name, __address__]
        regex: (.+);(.+):.+
        target_label: instance
        replacement: $1 $2
  - job_name: rabbitmq
    metrics_path: /metrics/detailed
    params: {family: [queue_coarse_metrics, queue_consumer_count]}
    static_configs: [{targets: [rabbitmq:15692]}]
  - job_name: rabbitmq-node
    static_configs: [{targets: [rabbitmq:15692]}]
