# `dev` with three parts. The sinks share the claim `output`, which works because there is only one node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../dev, output.yaml]
components: [../../parts]
configMapGenerator:
  - name: case2code
    namespace: case2code
    behavior: merge
    literals: [CASE2CODE_RUN=parts, OUTPUT=/output]
patches:
  - target: {kind: StatefulSet, name: sink}
    patch: |
      - {op: add, path: /spec/template/spec/volumes/-, value: {name: output, persistentVolumeClaim: {claimName: output}}}
      - {op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: {name: output, mountPath: /output}}
