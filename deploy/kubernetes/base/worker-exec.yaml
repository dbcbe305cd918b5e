# Programs run in the containers sandbox-1 and sandbox-2, one at a time in each. worker-exec reaches them over sockets in the
# volume `sandboxes`. To run more programs in a pod, add containers and raise CASE2CODE_SLOTS.
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker-exec, labels: {app: worker-exec}}
spec:
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 25%}} # old pods go first, because the nodes may be full
  selector: {matchLabels: {app: worker-exec}}
  template:
    metadata: {labels: {app: worker-exec}}
    spec:
      hostname: sandbox # programs see this name
      containers:
        - name: case2code
          image: case2code/worker-exec:0.8.0
          envFrom: [{configMapRef: {name: case2code}}]
          env:
            - {name: CASE2CODE_SANDBOX, value: "socket:/run/sandboxes"}
            - {name: CASE2CODE_SLOTS, value: "2"} # the number of sandbox containers
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: AMQP_URL
              valueFrom: {secretKeyRef: {name: broker, key: EXEC_AMQP_URL}}
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {cpu: "1", memory: 1Gi}
          volumeMounts: [{name: sandboxes, mountPath: /run/sandboxes, readOnly: true}]
        - &sandbox
          name: sandbox-1
          image: case2code/worker-exec:0.8.0
          args: [sandbox, /run/sandboxes]
          resources:
            requests: {cpu: "1", memory: 256Mi}
            limits: {cpu: "1", memory: 800Mi} # the setting memory_limit (512 MiB) and 288 MiB more
          securityContext:
            # The supervisor needs these rights to give each program a user id of its own.
            runAsNonRoot: false
            runAsUser: 0
            runAsGroup: 0
            capabilities: {drop: [ALL], add: [SETUID, SETGID]}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: sandboxes, mountPath: /run/sandboxes}
            - {name: scratch-1, mountPath: /scratch}
            - {name: nothing, mountPath: /dev/shm, readOnly: true} # programs must not write there
        - <<: *sandbox
          name: sandbox-2
          volumeMounts:
            - {name: sandboxes, mountPath: /run/sandboxes}
            - {name: scratch-2, mountPath: /scratch}
            - {name: nothing, mountPath: /dev/shm, readOnly: true}
      volumes:
        - {name: sandboxes, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: scratch-1, emptyDir: {medium: Memory, sizeLimit: 16Mi}} # the sandbox itself limits the number of files
        - {name: scratch-2, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
        - {name: nothing, emptyDir: {medium: Memory, sizeLimit: 4Ki}}
