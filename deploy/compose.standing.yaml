# Makes compose.yaml a standing fleet: a coordinator owns the run, and the workers serve every run.
services:
  coordinator:
    deploy: {replicas: 1}
  # Unlike a profile, this also removes the containers of an old fleet. `docker compose run --rm sink status` still works.
  "submit": {deploy: {replicas: 0}}
  "sink": {deploy: {replicas: 0}}
  worker-llm:
    environment: &standing
      CASE2CODE_RUN: ""
      CASE2CODE_WRITER: ""
      SETTINGS_CHECKSUM: "${SETTINGS_CHECKSUM:-}" # with `make fleet`, a worker is replaced when its settings file has changed
  worker-exec:
    environment:
      <<: *standing
      CASE2CODE_SLOTS: "${EXEC_SLOTS:-}" # without a number, it uses all sandboxes
  serve:
    environment: {CASE2CODE_RUN: serve}
  grafana:
    environment: {GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/pipeline.json}
