# Written by deploy/generate.py from the chart; do not edit.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: serve
  namespace: case2code
  labels: {app: serve}
spec:
  replicas: 2
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  selector:
    matchLabels: {app: serve}
  template:
    metadata:
      labels: {app: serve}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: case2code
        image: case2code/coordinator:0.11.0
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
          limits: {cpu: '1', memory: 2Gi}
          requests: {cpu: 250m, memory: 256Mi}
        env:
        - name: AMQP_URL
          valueFrom:
            secretKeyRef: {name: broker, key: AMQP_URL}
        - name: CASE2CODE_TOKEN
          valueFrom:
            secretKeyRef: {name: broker, key: SERVE_TOKEN}
        envFrom:
        - configMapRef: {name: case2code}
        args: [serve, --address, '0.0.0.0:8080']
---
apiVersion: v1
kind: Service
metadata: {name: serve, namespace: case2code}
spec:
  selector: {app: serve}
  ports:
  - {port: 8080}
  sessionAffinity: ClientIP
