# A fleet without a broker. ../overlays/example says what to set.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: case2code
labels:
  - pairs: {app.kubernetes.io/part-of: case2code}
    includeTemplates: true
resources: [../../rabbitmq, namespace.yaml, submit.yaml, sink.yaml, worker-llm.yaml, worker-exec.yaml, serve.yaml, network.yaml]
patches:
  - path: pod.yaml
    target: {labelSelector: "app in (submit, sink)"}
  - target: {kind: NetworkPolicy, name: broker}
    patch: |
      - op: add
        path: /spec/ingress/1
        value:
          from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: keda}}}]
          ports: [{protocol: TCP, port: 15672}]
      # The nodes of a broker talk to each other, and find each other through the API server.
      - {op: add, path: /spec/ingress/-, value: {from: [{podSelector: {matchLabels: {app.kubernetes.io/name: rabbitmq}}}]}}
      - {op: add, path: /spec/egress/0, value: {to: [{podSelector: {matchLabels: {app.kubernetes.io/name: rabbitmq}}}]}}
      - {op: add, path: /spec/egress/2, value: {ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]}}
configMapGenerator:
  - name: case2code
    literals:
      - CASE2CODE_RUN=demo
      - INPUT=/input
      - OUTPUT=/data
      - CASE2CODE_STARTUP_WAIT=300
      - CASE2CODE_SAME_SETTINGS=true # a worker whose settings differ from those of the run takes no work and is not ready
  - name: llm
    literals: ["OPENAI_BASE_URL=http://vllm.llm.svc:8000/v1"]
images:
  - {name: case2code/coordinator, newTag: 0.11.0}
  - {name: case2code/worker-llm, newTag: 0.11.0}
  - {name: case2code/worker-exec, newTag: 0.11.0}
