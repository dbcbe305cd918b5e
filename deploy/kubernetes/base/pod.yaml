# Written by deploy/generate.py from the chart; do not edit.
apiVersion: apps/v1
kind: any
metadata: {name: any}
spec:
  template:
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
