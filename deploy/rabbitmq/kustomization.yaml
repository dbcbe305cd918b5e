# A broker of three nodes for the chart, with its users (docs/kubernetes.md). deploy/init creates the files of the Secret.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [cluster.yaml]
secretGenerator:
  - name: broker
    namespace: case2code
    envs: [urls.env]
    files: [definitions.json]
    options: {disableNameSuffixHash: true} # the chart's values and cluster.yaml name it
