# Written by deploy/generate.py from the chart; do not edit.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker-llm
  namespace: case2code
  labels: {app: worker-llm}
spec:
  replicas: 1
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 25%}
  selector:
    matchLabels: {app: worker-llm}
  template:
    metadata:
      labels: {app: worker-llm}
    spec:
      terminationGracePeriodSeconds: 1140
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: case2code
        image: case2code/worker-llm:0.11.0
        ports:
        - {name: metrics, containerPort: 9090}
        startupProbe:
          httpGet: {path: /livez, port: metrics}
          periodSeconds: 2
          failureThreshold: 30
        livenessProbe:
          httpGet: {path: /livez, port: metrics}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet: {path: /readyz, port: metrics}
          periodSeconds: 5
          timeoutSeconds: 5
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        resources:
          limits: {cpu: '2', memory: 1Gi}
          requests: {cpu: 250m, memory: 256Mi}
        env:
        - name: AMQP_URL
          valueFrom:
            secretKeyRef: {name: broker, key: AMQP_URL}
        envFrom:
        - configMapRef: {name: case2code}
        - configMapRef: {name: llm}
        - secretRef: {name: llm, optional: true}
