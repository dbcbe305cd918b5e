# Writes the samples, to one folder for each run. The pod keeps running when the run is complete, so that you can copy the
# samples from it.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: sink, labels: {app: sink}}
spec:
  serviceName: sink
  podManagementPolicy: Parallel # with the default, Kubernetes would not replace a pod that never becomes ready
  selector: {matchLabels: {app: sink}}
  template:
    metadata: {labels: {app: sink}}
    spec:
      serviceAccountName: storage
      securityContext: {fsGroup: 10001, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: case2code
          image: case2code/coordinator:0.11.0
          args: [sink, --out, $(OUTPUT)/$(CASE2CODE_RUN), --work-dir, /data, --stay, --part, $(PART)]
          envFrom:
            - configMapRef: {name: case2code}
            - secretRef: {name: store, optional: true} # AWS_ACCESS_KEY_ID …, if the account has no role
          env:
            - name: PART # the number of the pod; see ../parts
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: AMQP_URL
              valueFrom: {secretKeyRef: {name: broker, key: AMQP_URL}}
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {cpu: "2", memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Gi}}
