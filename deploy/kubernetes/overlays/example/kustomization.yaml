# Copy this folder and change what has a comment.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../base]
components:
  - ../../rabbitmq-operator # a broker of three nodes; without the operator, use ../../rabbitmq-plain, which has one node
  - ../../keda # adds and removes workers that run programs; needs KEDA
  - ../../../prometheus # metrics and alerts; needs the Prometheus operator
  - ../../../grafana # dashboards for the sidecar of the Grafana chart
  # - ../../parts # several submits and sinks, for more than a few thousand functions a second
images: # your registry
  - {name: case2code/coordinator, newName: registry.example.org/case2code/coordinator, newTag: 0.11.0}
  - {name: case2code/worker-llm, newName: registry.example.org/case2code/worker-llm, newTag: 0.11.0}
  - {name: case2code/worker-exec, newName: registry.example.org/case2code/worker-exec, newTag: 0.11.0}
configMapGenerator:
  - name: case2code
    namespace: case2code
    behavior: merge
    literals:
      - CASE2CODE_RUN=first # the name of the run; for another run, change it and apply again
      - INPUT=s3://bucket/code/ # the raw code, or hf://datasets/…; for files, add the component ../../input and set /input
      - OUTPUT=s3://bucket/samples # optional; each finished shard is uploaded to OUTPUT/RUN
      - CASE2CODE_SHARD_SIZE=1000 # any other setting: this is --shard-size
  - name: llm
    namespace: case2code
    behavior: merge
    literals: ["OPENAI_BASE_URL=http://vllm.llm.svc:8000/v1"] # your LLM server
# secretGenerator: # keys, if the servers need them
  # - {name: llm, namespace: case2code, literals: [OPENAI_API_KEY=…]}
  # - {name: store, namespace: case2code, literals: [AWS_ACCESS_KEY_ID=…, AWS_SECRET_ACCESS_KEY=…]}
  # - {name: hub, namespace: case2code, literals: [HF_TOKEN=…]}
patches:
  - target: {kind: StatefulSet, name: submit} # its index of functions; docs/scaling.md has the size. It cannot change later
    patch: |
      - {op: replace, path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage, value: 20Gi}
  # - target: {kind: ServiceAccount, name: storage} # a role for your object storage, instead of keys
  #   patch: |
  #     - {op: add, path: /metadata/annotations, value: {eks.amazonaws.com/role-arn: …}}
