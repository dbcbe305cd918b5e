# Written by deploy/generate.py from the chart; do not edit.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker-exec
  namespace: case2code
  labels: {app: worker-exec}
spec:
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 25%}
  selector:
    matchLabels: {app: worker-exec}
  template:
    metadata:
      labels: {app: worker-exec}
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
        image: case2code/worker-exec:0.11.0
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
          limits: {cpu: '1', memory: 1Gi}
          requests: {cpu: 250m, memory: 256Mi}
        env:
        - {name: CASE2CODE_SANDBOX, value: 'socket:/run/sandboxes'}
        - {name: CASE2CODE_SLOTS, value: '2'}
        - name: POD_NAME
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        - name: AMQP_URL
          valueFrom:
            secretKeyRef: {name: broker, key: EXEC_AMQP_URL}
        volumeMounts:
        - {name: sandboxes, mountPath: /run/sandboxes, readOnly: true}
        envFrom:
        - configMapRef: {name: case2code}
      - name: sandbox-1
        image: case2code/worker-exec:0.11.0
        args: [sandbox, /run/sandboxes]
        resources:
          requests: {cpu: '1', memory: 256Mi}
          limits: {cpu: '1', memory: 800Mi}
        securityContext:
          runAsNonRoot: false
          runAsUser: 0
          runAsGroup: 0
          capabilities:
            drop: [ALL]
            add: [SETUID, SETGID]
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
        volumeMounts:
        - {name: sandboxes, mountPath: /run/sandboxes}
        - {name: scratch-1, mountPath: /scratch}
        - {name: nothing, mountPath: /dev/shm, readOnly: true}
      - name: sandbox-2
        image: case2code/worker-exec:0.11.0
        args: [sandbox, /run/sandboxes]
        resources:
          requests: {cpu: '1', memory: 256Mi}
          limits: {cpu: '1', memory: 800Mi}
        securityContext:
          runAsNonRoot: false
          runAsUser: 0
          runAsGroup: 0
          capabilities:
            drop: [ALL]
            add: [SETUID, SETGID]
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
        volumeMounts:
        - {name: sandboxes, mountPath: /run/sandboxes}
        - {name: scratch-2, mountPath: /scratch}
        - {name: nothing, mountPath: /dev/shm, readOnly: true}
      hostname: sandbox
      volumes:
      - name: sandboxes
        emptyDir: {medium: Memory, sizeLimit: 1Mi}
      - name: scratch-1
        emptyDir: {medium: Memory, sizeLimit: 16Mi}
      - name: scratch-2
        emptyDir: {medium: Memory, sizeLimit: 16Mi}
      - name: nothing
        emptyDir: {medium: Memory, sizeLimit: 4Ki}
