# Dashboards for Grafana's sidecar, which takes every ConfigMap with this label.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configMapGenerator:
  - name: case2code-dashboards
    namespace: case2code
    files: [dashboards/pipeline.json, dashboards/llm.json, dashboards/execution.json, dashboards/broker.json, dashboards/rewards.json, dashboards/legacy.json]
    options: {labels: {grafana_dashboard: "1"}, disableNameSuffixHash: true}
