# The claim `input`, and a pod that copies raw code there. Run this before the fleet starts:
#   kubectl apply -f deploy/kubernetes/input/files.yaml
#   kubectl -n case2code wait --for=condition=Ready pod/files --timeout=10m
#   kubectl -n case2code cp examples files:/input/
#   kubectl -n case2code delete pod files
apiVersion: v1
kind: Namespace
metadata: {name: case2code, labels: {pod-security.kubernetes.io/enforce: baseline}}
---
# The default account of a new namespace does not exist at once.
apiVersion: v1
kind: ServiceAccount
metadata: {name: files, namespace: case2code}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: input, namespace: case2code}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 50Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: files, namespace: case2code}
spec:
  terminationGracePeriodSeconds: 0
  serviceAccountName: files
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: files
      image: debian:trixie-slim
      command: [sleep, infinity]
      resources:
        requests: {cpu: 100m, memory: 128Mi}
        limits: {cpu: "1", memory: 256Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts: [{name: input, mountPath: /input}]
  volumes: [{name: input, persistentVolumeClaim: {claimName: input}}]
