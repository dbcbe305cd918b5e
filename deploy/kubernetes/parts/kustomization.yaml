# Splits the run into three parts, each with its own submit, queues and sink. For another number, set the same three values
# in your overlay. OUTPUT must be a URL, or a volume that all sinks share.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
replicas:
  - {name: submit, count: 3}
  - {name: sink, count: 3}
configMapGenerator:
  - name: case2code
    namespace: case2code
    behavior: merge
    literals: [CASE2CODE_PARTS=3]
