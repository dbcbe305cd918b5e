# Rewards for reinforcement learning. The programs run on worker-exec. With two replicas, a training goes on if one is lost.
# The clients' password is the key SERVE_TOKEN of the secret `broker`.
apiVersion: apps/v1
kind: Deployment
metadata: {name: serve, labels: {app: serve}}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}} # old pods go first, because the nodes may be full
  selector: {matchLabels: {app: serve}}
  template:
    metadata: {labels: {app: serve}}
    spec:
      containers:
        - name: case2code
          image: case2code/coordinator:0.8.0
          args: [serve, --address, "0.0.0.0:8080"]
          envFrom: [{configMapRef: {name: case2code}}]
          env:
            - name: AMQP_URL
              valueFrom: {secretKeyRef: {name: broker, key: AMQP_URL}}
            - name: CASE2CODE_TOKEN
              valueFrom: {secretKeyRef: {name: broker, key: SERVE_TOKEN}}
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {cpu: "1", memory: 2Gi}
---
apiVersion: v1
kind: Service
metadata: {name: serve}
spec:
  selector: {app: serve}
  ports: [{port: 8080}]
  sessionAffinity: ClientIP # for clients that use the cookie, such as NeMo Gym
