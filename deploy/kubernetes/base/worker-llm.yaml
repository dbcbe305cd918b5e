# One worker keeps two or three LLM servers busy. For more servers, raise `replicas`. More workers do not make a server
# faster.
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker-llm, labels: {app: worker-llm}}
spec:
  replicas: 1
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 25%}} # old pods go first, because the nodes may be full
  selector: {matchLabels: {app: worker-llm}}
  template:
    metadata: {labels: {app: worker-llm}}
    spec:
      containers:
        - name: case2code
          image: case2code/worker-llm:0.8.0
          envFrom:
            - configMapRef: {name: case2code}
            - configMapRef: {name: llm}
            - secretRef: {name: llm, optional: true} # OPENAI_API_KEY, and the keys of roles
          env:
            - name: AMQP_URL
              valueFrom: {secretKeyRef: {name: broker, key: AMQP_URL}}
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {cpu: "2", memory: 1Gi}
