apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: output, namespace: case2code}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 5Gi}}
