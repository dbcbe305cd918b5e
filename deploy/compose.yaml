# A fleet on one machine, for Compose 2 or newer. In this folder:
#   ./init               # once: writes the settings, with random passwords, to .env
#   docker compose up

x-logs: &logs
  driver: json-file
  options: {max-size: 10m, max-file: "3"}

# What our own processes have in common. They have no root user, no capabilities, and a read-only file system.
x-locked: &locked
  pull_policy: &pull "${PULL_POLICY:-never}" # our images are built here, and the same names on Docker Hub are not ours
  restart: on-failure
  read_only: true
  cap_drop: [ALL]
  # SELinux would keep them from the sandboxes' sockets, and from the user's files unless those were relabelled.
  security_opt: ["no-new-privileges:true", "label=disable"]
  stop_grace_period: 40s # a worker requeues what it cannot finish within 25 s
  logging: *logs

# The services that run `case2code`.
x-of-coordinator: &of-coordinator
  <<: *locked
  image: ${IMAGES:-case2code}/coordinator:${TAG:-0.12.0}
  depends_on:
    rabbitmq: {condition: service_healthy}

x-environment: &environment
  AMQP_URL: "amqp://case2code:${BROKER_PASSWORD:?run deploy/init first}@rabbitmq:5672/%2f"
  CASE2CODE_STARTUP_WAIT: "120"
  CASE2CODE_CONFIG: /etc/case2code/settings.toml

# deploy/fleet sets CPUS, BROKER_CPUS, OUTPUT_USERNS and HOST_ADDRESS if the engine needs other values.
services:
  rabbitmq:
    # Compose 1 dies on Docker 26 or newer when it replaces a container. It cannot read this line, so it prints it and starts nothing.
    x-needs: "${NEVER_SET:+This fleet needs Compose 2 or newer. Install it, and type `docker compose`. See docs/compose.md.}"
    image: &rabbitmq "${RABBITMQ_IMAGE:-rabbitmq:4.3.6-management}"
    restart: unless-stopped
    # The image starts as root, changes the owner of the volume and then switches to the user rabbitmq.
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, SETGID, SETUID]
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 60s
    logging: *logs
    environment:
      RABBITMQ_ENABLED_PLUGINS_FILE: /etc/rabbitmq/case2code_plugins
      # Erlang's own ports (4369 and 25672) are open only inside this container.
      RABBITMQ_NODENAME: rabbit@localhost
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: "-kernel inet_dist_use_interface {127,0,0,1}"
      ERL_EPMD_ADDRESS: 127.0.0.1
    volumes:
      - ./rabbitmq/rabbitmq.conf:/etc/rabbitmq/conf.d/90-case2code.conf:ro,z
      - ./rabbitmq/definitions.json:/etc/rabbitmq/definitions.json:ro,z
      - ./rabbitmq/enabled_plugins:/etc/rabbitmq/case2code_plugins:ro,z
      - broker:/var/lib/rabbitmq
    ports: ["127.0.0.1:${BROKER_PORT:-5672}:5672"]
    networks: [broker, edge]
    ulimits: {nofile: 16384} # some engines allow a billion open files, and Erlang then takes minutes to start
    mem_limit: 2g
    cpus: ${BROKER_CPUS:-2.0}
    healthcheck:
      test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/5672"]
      interval: 5s
      timeout: 20s
      retries: 30
      start_period: 5m # a slow machine needs some minutes

  # Owns the run: it collects the functions, and writes the samples.
  coordinator:
    <<: *of-coordinator
    build: &build
      context: ..
      dockerfile: deploy/Dockerfile
      target: coordinator
      args:
        BINARIES: "${BINARIES:-compiled}"
        RUST: "${RUST_IMAGE:-rust:1.100-slim-trixie}"
        PACKAGES: "${PACKAGES:-}"
    restart: on-failure:10 # not for ever, because wrong settings stay wrong
    user: &user "${OUTPUT_USER:-10001:10001}"
    userns_mode: &userns "${OUTPUT_USERNS:-}"
    command: [run, "${INPUT:-/input}", --out, "/data/${RUN:-demo}", --fleet, --run, "${RUN:-demo}", --stay]
    environment:
      <<: *environment
      CASE2CODE_RUN: "${RUN:-demo}" # for `status` in this container
      CASE2CODE_SHARD_SIZE: "${SHARD_SIZE:-}"
      CASE2CODE_MODEL: "${LLM_MODEL:-}"
      CASE2CODE_WRITER: "${LLM_WRITER:-}"
      CASE2CODE_PRICE: "${PRICE:-}"
      HF_TOKEN: "${HF_TOKEN:-}"
      HF_ENDPOINT: "${HF_ENDPOINT:-}"
      SSL_CERT_DIR: /etc/case2code/authorities
    volumes:
      - ./authorities:/etc/case2code/authorities:ro,z
      - ${INPUT_DIR:-../examples}:/input:ro
      - ${SETTINGS:-./settings.toml}:/etc/case2code/settings.toml:ro
      - &output "${OUTPUT_DIR:-../output}:/data"
    tmpfs: ["/tmp:mode=1777,size=64m"]
    networks: [broker, edge]
    mem_limit: 3g
    cpus: ${BROKER_CPUS:-2.0}

  # The command line, for `status`, `dead` and `purge`: docker compose run --rm case2code status
  case2code:
    <<: *of-coordinator
    restart: "no"
    profiles: [command-line] # `up` does not start it
    user: *user
    userns_mode: *userns
    command: [status]
    environment:
      <<: *environment
      CASE2CODE_RUN: "${RUN:-demo}"
    volumes:
      - ${SETTINGS:-./settings.toml}:/etc/case2code/settings.toml:ro
      - *output
    tmpfs: ["/tmp:mode=1777,size=64m"]
    networks: [broker]
    mem_limit: 2g
    cpus: ${CPUS:-1.0}

  worker-llm:
    <<: *locked
    restart: unless-stopped
    stop_grace_period: 19m # it waits for the answers that are paid for, and a request may take 18 minutes
    image: ${IMAGES:-case2code}/worker-llm:${TAG:-0.12.0}
    build: {<<: *build, target: worker-llm}
    environment:
      <<: *environment
      OPENAI_BASE_URL: "${OPENAI_BASE_URL:-http://host.docker.internal:8000/v1}"
      OPENAI_API_KEY: "${OPENAI_API_KEY:-}"
      CASE2CODE_REVIEWER_API_KEY: "${CASE2CODE_REVIEWER_API_KEY:-}"
      CASE2CODE_READER_API_KEY: "${CASE2CODE_READER_API_KEY:-}"
      CASE2CODE_MODEL: "${LLM_MODEL:-}"
      SETTINGS_CHECKSUM: &checksum "${SETTINGS_CHECKSUM:-}" # with `make fleet`, a worker is replaced when its settings file has changed
      SSL_CERT_DIR: /etc/case2code/authorities
    volumes:
      - ./authorities:/etc/case2code/authorities:ro,z
      - ${SETTINGS:-./settings.toml}:/etc/case2code/settings.toml:ro
      - cache:/cache
    extra_hosts: &hosts ["host.docker.internal:${HOST_ADDRESS:-host-gateway}"]
    networks: [broker, edge]
    mem_limit: 1g
    cpus: ${CPUS:-1.0}
    depends_on:
      rabbitmq: {condition: service_healthy}

  # Runs the programs, one at a time in each container. worker-exec reaches it over a socket in the volume `sandboxes`.
  sandbox:
    image: ${IMAGES:-case2code}/worker-exec:${TAG:-0.12.0}
    build: {<<: *build, target: worker-exec}
    pull_policy: *pull
    command: [sandbox, /run/sandboxes]
    scale: ${SANDBOXES:-2}
    runtime: "${SANDBOX_RUNTIME:-runc}"
    hostname: sandbox # programs see this name
    restart: always
    init: false # the supervisor of the programs must be the first process
    network_mode: none
    ipc: none
    # The supervisor needs these rights to give each program a user id of its own.
    user: "0:0"
    cap_drop: [ALL]
    cap_add: [SETUID, SETGID]
    security_opt: ["no-new-privileges:true"]
    read_only: true
    tmpfs: ["/scratch:size=16m,nr_inodes=1024,mode=1777,nosuid,nodev,noexec", "/dev/mqueue:ro,size=4k,mode=555"]
    volumes: ["sandboxes:/run/sandboxes"]
    logging: *logs
    healthcheck: {disable: true}
    mem_limit: ${SANDBOX_MEMORY:-800m}
    memswap_limit: ${SANDBOX_MEMORY:-800m}
    cpus: ${CPUS:-1.0}
    pids_limit: 96

  worker-exec:
    <<: *locked
    restart: unless-stopped
    image: ${IMAGES:-case2code}/worker-exec:${TAG:-0.12.0}
    environment:
      <<: *environment
      AMQP_URL: "amqp://worker-exec:${EXEC_BROKER_PASSWORD:?run deploy/init first}@rabbitmq:5672/%2f"
      CASE2CODE_SANDBOX: socket:/run/sandboxes
      SETTINGS_CHECKSUM: *checksum
    volumes:
      - ${SETTINGS:-./settings.toml}:/etc/case2code/settings.toml:ro
      - sandboxes:/run/sandboxes:ro
    networks: [broker]
    mem_limit: ${EXEC_MEMORY:-1g}
    cpus: ${EXEC_CPUS:-1.0}
    depends_on:
      rabbitmq: {condition: service_healthy}
      sandbox: {condition: service_started}

  # deploy/fleet runs this before the build, to see whether the engine can start such containers and mount the files.
  check:
    <<: *locked
    restart: "no"
    profiles: [check]
    pull_policy: if_not_present
    image: *rabbitmq
    entrypoint: [sh, -c]
    user: *user
    userns_mode: *userns
    volumes:
      - ${INPUT_DIR:-../examples}:/input:ro
      - ${SETTINGS:-./settings.toml}:/etc/case2code/settings.toml:ro
      - *output
    extra_hosts: *hosts
    networks: [edge]
    ulimits: {nofile: 16384}
    mem_limit: 1g
    cpus: ${CPUS:-1.0}

  # Rewards for reinforcement learning. The programs run on worker-exec.
  serve:
    <<: *of-coordinator
    restart: unless-stopped
    profiles: [serve]
    command: [serve, --address, "0.0.0.0:8080"]
    environment:
      <<: *environment
      CASE2CODE_RUN: serve
      CASE2CODE_TOKEN: "${SERVE_TOKEN:-}"
    volumes: ["${SETTINGS:-./settings.toml}:/etc/case2code/settings.toml:ro"]
    ports: ["127.0.0.1:${SERVE_PORT:-8080}:8080"]
    networks: [broker, edge]
    mem_limit: 2g
    cpus: ${CPUS:-1.0}

  prometheus:
    image: "${PROMETHEUS_IMAGE:-prom/prometheus:v3.13.5}" # 3.13 gets security fixes until July 2027
    profiles: [monitoring, grafana]
    restart: unless-stopped
    user: "65534:65534"
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: *logs
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=15d
      - --storage.tsdb.retention.size=1GB
    volumes:
      - ./prometheus/prometheus.yml:/etc/prometheus/prometheus.yml:ro,z
      - ./prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro,z
      - ./prometheus/alertmanagers:/etc/prometheus/alertmanagers:ro,z
      - prometheus:/prometheus
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9099}:9090"]
    networks: [broker, edge, monitoring]
    mem_limit: 1g
    cpus: ${CPUS:-1.0}

  grafana:
    image: grafana/grafana:12.4.15 # 12.4 gets security fixes until May 2027
    profiles: [grafana]
    restart: unless-stopped
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: *logs
    environment:
      GF_SECURITY_ADMIN_PASSWORD: "${GRAFANA_PASSWORD:?run deploy/init first}"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/pipeline.json
      # The dashboards need no plugins, so Grafana has nothing to download or to report.
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_NEWS_NEWS_FEED_ENABLED: "false"
    volumes:
      - grafana:/var/lib/grafana
      # A mount of the whole folder would hide the image's `alerting` and `plugins`, and Grafana logs errors without them.
      - ./grafana/provisioning/dashboards:/etc/grafana/provisioning/dashboards:ro,z
      - ./grafana/provisioning/datasources:/etc/grafana/provisioning/datasources:ro,z
      - ./grafana/dashboards:/var/lib/grafana/dashboards:ro,z
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    networks: [edge, monitoring]
    mem_limit: 1g # twice the minimum that Grafana recommends
    cpus: ${CPUS:-1.0}

networks:
  broker: {internal: true} # has no route to the internet
  edge: {} # for the coordinator and worker-llm, and for ports that are published on this machine
  monitoring: {internal: true} # for Grafana and Prometheus

volumes:
  broker: {}
  cache: {}
  prometheus: {}
  grafana: {}
  # In memory, so that sockets of killed containers do not stay.
  sandboxes: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=1m,mode=755"}}
