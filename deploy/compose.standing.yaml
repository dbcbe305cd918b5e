# Makes the workers of compose.yaml serve every run. `make fleet` adds this file.
services:
  worker-llm:
    environment: &standing
      CASE2CODE_RUN: ""
      CASE2CODE_WRITER: ""
      SETTINGS_CHECKSUM: "${SETTINGS_CHECKSUM:-}" # Compose replaces a worker when its settings file has changed
  worker-exec:
    environment: *standing
  serve:
    environment: {CASE2CODE_RUN: serve}
