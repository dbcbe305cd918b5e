apiVersion: v1
kind: Namespace
metadata:
  name: case2code
  labels:
    # Not `restricted`, because the sandbox containers of worker-exec run as root with the capabilities SETUID and SETGID.
    pod-security.kubernetes.io/enforce: baseline
---
# The account of submit and the sink. Give it a role for your object storage with an annotation.
apiVersion: v1
kind: ServiceAccount
metadata: {name: storage}
---
# Forbids all connections that network.yaml does not list.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: default-deny}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
