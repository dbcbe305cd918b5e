# Values for one node with two cores, as in kind and minikube.
volume: {size: 5Gi}
jobs: {resources: &small {requests: {cpu: 50m, memory: 256Mi}}}
workerLlm: {resources: *small}
workerExec: {resources: *small, sandboxCpu: 100m}
serve: {resources: *small}
broker: {resources: *small, size: 5Gi}
