# For clusters with the RabbitMQ cluster operator. With three nodes, no message is lost if one of them is.
apiVersion: rabbitmq.com/v1beta1
kind: RabbitmqCluster
metadata:
  name: rabbitmq
  namespace: case2code
spec:
  replicas: 3
  image: rabbitmq:4.3.6-management # a new version must not start on one node alone
  persistence: {storage: 50Gi}
  affinity: # each on a machine of its own
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector: {matchLabels: {app.kubernetes.io/name: rabbitmq}}
          topologyKey: kubernetes.io/hostname
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {cpu: "2", memory: 2Gi}
  rabbitmq:
    additionalPlugins: [rabbitmq_management, rabbitmq_prometheus]
    # The settings of deploy/rabbitmq/rabbitmq.conf, which explains them.
    additionalConfig: |
      load_definitions = /etc/case2code/definitions.json
      vm_memory_high_watermark.absolute = 1200MB
      raft.wal_max_size_bytes = 134217728
      disk_free_limit.absolute = 2GB
      consumer_timeout = 1800000
      channel_max = 1024
      heartbeat = 60
      net_ticktime = 10
      prometheus.return_per_object_metrics = false
      # A queue that was declared before all nodes had joined gets its missing replicas.
      quorum_queue.continuous_membership_reconciliation.enabled = true
      quorum_queue.continuous_membership_reconciliation.target_group_size = 3
  override:
    statefulSet:
      spec:
        template:
          spec:
            # The operator's defaults allow more than the broker needs.
            securityContext:
              runAsNonRoot: true
              seccompProfile: {type: RuntimeDefault}
            initContainers:
              - name: setup-container
                securityContext: &restricted
                  runAsNonRoot: true
                  allowPrivilegeEscalation: false
                  capabilities: {drop: [ALL]}
            containers:
              - name: rabbitmq
                securityContext: *restricted
                volumeMounts:
                  - {name: definitions, mountPath: /etc/case2code, readOnly: true}
            volumes:
              - name: definitions
                secret: {secretName: broker, items: [{key: definitions.json, path: definitions.json}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: rabbitmq, namespace: case2code}
spec:
  maxUnavailable: 1 # two of three nodes must keep running
  selector: {matchLabels: {app.kubernetes.io/name: rabbitmq}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: from-operator, namespace: case2code}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: rabbitmq}}
  policyTypes: [Ingress]
  ingress:
    - from: [{namespaceSelector: {}, podSelector: {matchLabels: {app.kubernetes.io/component: rabbitmq-operator}}}]
      ports: [{protocol: TCP, port: 15672}, {protocol: TCP, port: 15671}]
    # The chart has no policy for a broker that it has not installed.
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: rabbitmq}}}]
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/part-of: case2code}}}]
      ports: [{protocol: TCP, port: 5672}]
    - from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
      ports: [{protocol: TCP, port: 15692}]
