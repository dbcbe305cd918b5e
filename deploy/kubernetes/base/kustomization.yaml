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
    target: {labelSelector: "app in (submit, sink, worker-llm, worker-exec, serve)"}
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
  - {name: case2code/coordinator, newTag: 0.8.0}
  - {name: case2code/worker-llm, newTag: 0.8.0}
  - {name: case2code/worker-exec, newTag: 0.8.0}
