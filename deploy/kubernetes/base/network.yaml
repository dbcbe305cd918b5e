# Written by deploy/generate.py from the chart; do not edit.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: broker, namespace: case2code}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: rabbitmq}
  policyTypes: [Ingress, Egress]
  ingress:
  - from:
    - podSelector:
        matchExpressions:
        - key: app
          operator: In
          values: [submit, sink, worker-llm, worker-exec, serve]
    ports:
    - {protocol: TCP, port: 5672}
  - from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}
    ports:
    - {protocol: TCP, port: 15692}
  egress:
  - to:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: kube-system}
    - ipBlock: {cidr: 169.254.20.10/32}
    - ipBlock: {cidr: 169.254.169.254/32}
    - ipBlock: {cidr: 10.100.0.10/32}
    - ipBlock: {cidr: 172.20.0.10/32}
    ports:
    - {protocol: UDP, port: 53}
    - {protocol: TCP, port: 53}
  - to:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: openshift-dns}
    ports:
    - {protocol: UDP, port: 5353}
    - {protocol: TCP, port: 5353}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: metrics, namespace: case2code}
spec:
  podSelector:
    matchExpressions:
    - key: app
      operator: In
      values: [submit, sink, worker-llm, worker-exec, serve]
  policyTypes: [Ingress]
  ingress:
  - from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}
    ports:
    - {protocol: TCP, port: 9090}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: to-broker, namespace: case2code}
spec:
  podSelector:
    matchExpressions:
    - key: app
      operator: In
      values: [submit, sink, worker-llm, worker-exec, serve]
  policyTypes: [Egress]
  egress:
  - to:
    - podSelector:
        matchLabels: {app.kubernetes.io/name: rabbitmq}
    ports:
    - {protocol: TCP, port: 5672}
  - to:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: kube-system}
    - ipBlock: {cidr: 169.254.20.10/32}
    - ipBlock: {cidr: 169.254.169.254/32}
    - ipBlock: {cidr: 10.100.0.10/32}
    - ipBlock: {cidr: 172.20.0.10/32}
    ports:
    - {protocol: UDP, port: 53}
    - {protocol: TCP, port: 53}
  - to:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: openshift-dns}
    ports:
    - {protocol: UDP, port: 5353}
    - {protocol: TCP, port: 5353}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: to-object-storage, namespace: case2code}
spec:
  podSelector:
    matchExpressions:
    - key: app
      operator: In
      values: [submit, sink]
  policyTypes: [Egress]
  egress:
  - ports:
    - {protocol: TCP, port: 443}
  - to:
    - ipBlock: {cidr: 169.254.0.0/16}
    ports:
    - {protocol: TCP, port: 80}
    - {protocol: TCP, port: 988}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: to-serve, namespace: case2code}
spec:
  podSelector:
    matchLabels: {app: serve}
  policyTypes: [Ingress]
  ingress:
  - ports:
    - {protocol: TCP, port: 8080}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: worker-llm-to-servers, namespace: case2code}
spec:
  podSelector:
    matchLabels: {app: worker-llm}
  policyTypes: [Egress]
  egress:
  - ports:
    - {protocol: TCP}
