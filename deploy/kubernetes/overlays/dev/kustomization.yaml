# For one node with two cores, as in kind and minikube. Needs no operators and no model. The raw code is in the claim `input`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../base]
components: [../../rabbitmq-plain, ../../input]
configMapGenerator:
  - name: case2code
    namespace: case2code
    behavior: merge
    literals:
      - CASE2CODE_RUN=demo
  - name: llm
    namespace: case2code
    behavior: merge
    literals:
      - CASE2CODE_WRITER=builtin # with a model, write OPENAI_BASE_URL=http://… instead
patches:
  - target: {kind: StatefulSet}
    patch: |
      - {op: replace, path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage, value: 5Gi} # the broker accepts no messages below 2 GB of free space
  - target: {kind: "Deployment|StatefulSet"}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/resources/requests, value: {cpu: 50m, memory: 256Mi}}
  - target: {kind: Deployment, name: worker-exec}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/1/resources/requests/cpu, value: 100m}
      - {op: replace, path: /spec/template/spec/containers/2/resources/requests/cpu, value: 100m}
