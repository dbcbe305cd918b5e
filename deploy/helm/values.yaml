# docs/kubernetes.md explains the chart.

# Each run is a Job. For example:
#   first:
#     corpus: /data/corpus     # a path, an s3://, gs:// or hf:// URL, or a list of them
#     out: /data/first         # a folder on the volume, or an s3:// or gs:// URL
#     parts: 1
#     volume: true             # with false, its pods run on any node, and start with an empty work folder
#     settings: {max-cost: 20, price: "0.15,0.6"} # flags of `case2code run`
runs: {}

images:
  repository: case2code # has the images coordinator, worker-llm and worker-exec
  tag: "" # the default is the chart's version
  digests: {} # by image, such as worker-llm: sha256:…; a digest wins over the tag
  pullPolicy: ""
  pullSecrets: [] # names of Secrets

llm:
  urls: [] # OpenAI-compatible servers
  model: "" # needed if a server has several
  apiKey: ""
  existingSecret: "" # in place of apiKey; has OPENAI_API_KEY, and perhaps the keys of roles

# Has BROKER_PASSWORD, EXEC_BROKER_PASSWORD and SERVE_TOKEN. Passwords consist of letters, digits and `._~-`.
# Without it, the chart makes them.
existingSecret: ""

storageClass: "" # the default is that of the cluster

# The folder /data of the runs, and of the pod `files`.
volume:
  enabled: true
  existingClaim: ""
  size: 100Gi
  storageClass: "" # if it differs from the one above
  accessMode: ReadWriteOnce # keeps all pods that use it on one node; ReadWriteMany does not

# The account of the runs and of the pod `files`. Workers never get it.
serviceAccount:
  existing: ""
  annotations: {} # such as a role for your bucket

# For all pods. jobs, workerLlm, workerExec, broker and serve can each have their own instead.
nodeSelector: {}
tolerations: []
affinity: {}
podLabels: {} # their own are added to these

# The pods of the runs. The pod `files` has the same variables and volumes.
jobs:
  secrets: [] # names of Secrets with variables such as AWS_ACCESS_KEY_ID and HF_TOKEN
  env: {} # such as AWS_REGION
  volumes: []
  volumeMounts: []
  initContainers: []
  podAnnotations: {} # such as karpenter.sh/do-not-disrupt
  retries: 6 # after crashes and outages
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {cpu: "2", memory: 3Gi}

workerLlm:
  replicas: 1 # one keeps two or three servers busy
  maxReplicas: 3 # with KEDA; more workers add no GPU
  settings: {} # flags of worker-llm, such as concurrency
  env: {}
  volumes: [] # such as a claim for `cache`, or the certificate of a private certificate authority
  volumeMounts: []
  podAnnotations: {}
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {cpu: "2", memory: 1Gi}

workerExec:
  replicas: 1
  maxReplicas: 50 # with KEDA
  sandboxes: 2 # containers in each pod; each runs one program at a time
  sandboxCpu: "1" # the request of each
  runtimeClassName: "" # such as gvisor
  # The most that a run may ask for.
  timeout: 3 # CPU seconds for one call
  memoryLimit: 512 # MiB
  imports: [] # the image must have these packages; each adds 256 MiB to the memory of a sandbox
  # The sandboxes get neither these variables nor these mounts.
  env: {}
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {cpu: "1", memory: 1Gi}

broker:
  image: rabbitmq:4.3.6-management
  persistent: true # with false, it needs no StorageClass, and begun functions are paid for again when its pod is lost
  size: 50Gi # an upgrade cannot change it; enlarge the claim instead
  podAnnotations: {}
  resources: # it holds back publishers at 1200 MB of memory, whatever the limit
    requests: {cpu: 500m, memory: 2Gi}
    limits: {cpu: "2", memory: 2Gi}
  # Your own broker, in place of the chart's. The network policies need its addresses or its pods.
  existing:
    secret: "" # has AMQP_URL and EXEC_AMQP_URL
    port: 5672
    addresses: [] # such as 10.1.2.3/32
    podLabels: {}
    namespace: "" # of these pods; the default is that of the release

# The reward server.
serve:
  enabled: false
  replicas: 2
  settings: {} # flags of `case2code serve`
  env: {}
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {cpu: "1", memory: 2Gi}

networkPolicy:
  enabled: true
  dnsNamespaces: {kube-system: 53, openshift-dns: 5353} # each with the port of its DNS pods
  dnsAddresses: # on port 53 only
    - 169.254.20.10/32 # the cache on each node
    - 169.254.169.254/32 # GKE with Cloud DNS
    - 10.100.0.10/32 # EKS Auto Mode has one of these two
    - 172.20.0.10/32
  storagePorts: [] # the TCP ports that runs may use for buckets and the Hub; the default is all

# Metrics and alerts, for the Prometheus operator.
monitors:
  enabled: false
  alerts: true # they cover all releases that a Prometheus sees, so one release needs them
  labels: {} # kube-prometheus-stack needs {release: THE_NAME_OF_ITS_RELEASE}
  namespace: monitoring # where Prometheus runs

# A ConfigMap for the sidecar of Grafana's chart.
dashboards:
  enabled: false
  labels: {grafana_dashboard: "1"}

# Scales the workers from `replicas` to `maxReplicas`.
keda:
  enabled: false
  prometheusUrl: http://prometheus-operated.monitoring.svc:9090
  brokerSelector: "" # PromQL labels of the broker's metrics, if the chart's monitors do not scrape it
