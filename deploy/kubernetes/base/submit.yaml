# Collects functions and publishes them. After a restart it continues where it was.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: submit, labels: {app: submit}}
spec:
  serviceName: submit
  podManagementPolicy: Parallel # with the default, Kubernetes would not replace a pod that never becomes ready
  selector: {matchLabels: {app: submit}}
  template:
    metadata: {labels: {app: submit}}
    spec:
      serviceAccountName: storage
      securityContext: {fsGroup: 10001, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: case2code
          image: case2code/coordinator:0.11.0
          args: [submit, $(INPUT), --state, /state/$(CASE2CODE_RUN), --stay, --part, $(PART)]
          envFrom:
            - configMapRef: {name: case2code}
            - secretRef: {name: store, optional: true} # AWS_ACCESS_KEY_ID …, if the account has no role
            - secretRef: {name: hub, optional: true} # HF_TOKEN, for a gated or private dataset
          env:
            - name: PART # the number of the pod; see ../parts
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: AMQP_URL
              valueFrom: {secretKeyRef: {name: broker, key: AMQP_URL}}
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {cpu: "2", memory: 1Gi}
          volumeMounts: [{name: state, mountPath: /state}]
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
