rule_files: [../alerts.yml]
evaluation_interval: 1m
tests:
  - name: the broker dies, with its targets still known
    interval: 1m
    input_series:
      - {series: 'up{job="rabbitmq", instance="rabbitmq:15692"}', values: "1x3 0x10"}
      - {series: 'up{job="rabbitmq-node", instance="rabbitmq:15692"}', values: "1x3 0x10"}
    alert_rule_test:
      - {eval_time: 3m, alertname: BrokerDown, exp_alerts: []}
      - &broker-down
        eval_time: 7m
        alertname: BrokerDown
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "Prometheus reaches no node of the broker: nothing moves"
              runbook: docs/fleet.md#alerts
  - name: the broker was never there
    interval: 1m
    input_series: []
    alert_rule_test: [*broker-down]
  - name: one node of three is down
    interval: 1m
    input_series:
      - {series: 'up{job="rabbitmq", instance="a"}', values: "1x20"}
      - {series: 'up{job="rabbitmq", instance="b"}', values: "0x20"}
    alert_rule_test: [{eval_time: 7m, alertname: BrokerDown, exp_alerts: []}]
  - name: a process that does not answer, and one that does
    interval: 1m
    input_series:
      - {series: 'up{job="case2code", instance="a"}', values: "0x20"}
      - {series: 'up{job="case2code", instance="b"}', values: "1x20"}
      - {series: 'up{job="case2code", instance="coordinator 172.18.0.4"}', values: "1 0x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: ProcessDown, exp_alerts: []}
      - eval_time: 4m
        alertname: ProcessDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: case2code, instance: a}
            exp_annotations:
              summary: "a does not answer"
              runbook: docs/fleet.md#alerts
  - name: a process that starts every two minutes, and one that was upgraded
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="case2code", run="demo", instance="a"}', values: "0 0 120 120 240 240 360 360 480 480 480"}
      - {series: 'process_start_time_seconds{job="case2code", run="demo", instance="b"}', values: "0x5 300x20"}
    alert_rule_test:
      - eval_time: 9m
        alertname: CrashLoop
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a was started 4 times again within 15 minutes"
              runbook: docs/fleet.md#alerts
  - name: a running run and no outcome for 10 minutes
    interval: 1m
    input_series:
      - {series: 'case2code_sink_last_progress_timestamp_seconds{run="demo", instance="coordinator"}', values: "0x30"}
      - {series: 'case2code_sink_items{run="demo", instance="coordinator"}', values: "100x30"}
      - {series: 'case2code_sink_outcomes_total{run="demo", instance="coordinator"}', values: "40x30"}
      - {series: 'case2code_run_state{run="demo", state="running"}', values: "1x30"}
    alert_rule_test:
      - {eval_time: 9m, alertname: NoProgress, exp_alerts: []}
      - eval_time: 11m
        alertname: NoProgress
        exp_alerts:
          - exp_labels: {severity: page, run: demo}
            exp_annotations:
              summary: "Run demo: no outcome reached the disk for 10 minutes; `case2code status` says why"
              runbook: docs/fleet.md#alerts
  - name: a run that is done is not stuck
    interval: 1m
    input_series:
      - {series: 'case2code_sink_last_progress_timestamp_seconds{run="demo"}', values: "0x30"}
      - {series: 'case2code_sink_items{run="demo"}', values: "100x30"}
      - {series: 'case2code_sink_outcomes_total{run="demo"}', values: "100x30"}
      - {series: 'case2code_run_state{run="demo", state="running"}', values: "1x30"}
    alert_rule_test: [{eval_time: 20m, alertname: NoProgress, exp_alerts: []}]
  - name: a queue that nobody consumes, and one that someone does
    interval: 1m
    input_series:
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="demo.inputs"}', values: "7x20"}
      - {series: 'rabbitmq_detailed_queue_consumers{queue="demo.inputs"}', values: "0x20"}
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="demo.functions"}', values: "7x20"}
      - {series: 'rabbitmq_detailed_queue_consumers{queue="demo.functions"}', values: "2x20"}
      - {series: 'case2code_process_info{run="demo", process="serve"}', values: "1x20"}
      # Outcomes that came twice are left over when the run is finished.
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="done.outcomes"}', values: "3x20"}
      - {series: 'case2code_run_state{run="done", state="running"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 4m, alertname: QueueWithoutConsumers, exp_alerts: []}
      - eval_time: 6m
        alertname: QueueWithoutConsumers
        exp_alerts:
          - exp_labels: {severity: page, run: demo, queue: demo.inputs}
            exp_annotations:
              summary: "7 messages wait in demo.inputs and nobody consumes them"
              runbook: docs/fleet.md#alerts
  - name: dead letters
    interval: 1m
    input_series: [{series: 'rabbitmq_detailed_queue_messages_ready{queue="demo.dead"}', values: "0x5 2x10"}]
    alert_rule_test:
      - {eval_time: 5m, alertname: DeadLetters, exp_alerts: []}
      - eval_time: 8m
        alertname: DeadLetters
        exp_alerts:
          - exp_labels: {severity: ticket, run: demo, queue: demo.dead}
            exp_annotations:
              summary: "2 messages in demo.dead that nobody could attribute"
              runbook: docs/fleet.md#alerts
  - name: the yield collapses, and one that is low over few records
    interval: 1m
    input_series:
      - {series: 'case2code_stage_done_total{run="demo", stage="write-inputs", outcome="pass"}', values: "0+20x60"}
      - {series: 'case2code_stage_done_total{run="demo", stage="write-inputs", outcome="no_examples"}', values: "0+80x60"}
      - {series: 'case2code_stage_done_total{run="demo", stage="execute", outcome="pass"}', values: "0x60"}
      - {series: 'case2code_stage_done_total{run="demo", stage="execute", outcome="poison"}', values: "0+1x60"}
    alert_rule_test:
      - eval_time: 30m
        alertname: YieldCollapsed
        exp_alerts:
          - exp_labels: {severity: ticket, run: demo, stage: write-inputs}
            exp_annotations:
              summary: "Run demo: write-inputs passes only 20% of its records"
              runbook: docs/fleet.md#alerts
  - name: one LLM server of two rests, then both do
    interval: 1m
    input_series:
      - {series: 'case2code_llm_resting{run="demo", endpoint="a"}', values: "1x20"}
      - {series: 'case2code_llm_resting{run="demo", endpoint="b"}', values: "0x9 1x10"}
    alert_rule_test:
      - {eval_time: 9m, alertname: LlmAllDown, exp_alerts: []}
      - eval_time: 14m
        alertname: LlmAllDown
        exp_alerts:
          - exp_labels: {severity: page, run: demo}
            exp_annotations:
              summary: "No worker reaches any LLM server"
              runbook: docs/fleet.md#alerts
  - name: a worker that reaches no LLM server at its start, and is started again every two minutes
    interval: 30s
    input_series:
      - {series: 'case2code_llm_resting{run="_standing", endpoint="a", instance="llm"}', values: "1 1 1 1 _ 1 1 1 1 _ 1 1 1 1 _ 1 1 1 1 _ 1 1 1 1 _ 1 1 1 1"}
      - {series: 'process_start_time_seconds{job="case2code", run="_standing", instance="llm"}', values: "0 0 0 0 _ 150 150 150 150 _ 300 300 300 300 _ 450 450 450 450 _ 600 600 600 600 _ 750 750 750 750"}
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="demo.functions"}', values: "7x40"}
      - {series: 'rabbitmq_detailed_queue_consumers{queue="demo.functions"}', values: "0x40"}
      - {series: 'case2code_run_state{run="demo", state="running"}', values: "1x40"}
    alert_rule_test:
      - {eval_time: 13m, alertname: CrashLoop, exp_alerts: []}
      - {eval_time: 13m, alertname: QueueWithoutConsumers, exp_alerts: []}
      - eval_time: 13m
        alertname: LlmAllDown
        exp_alerts:
          - exp_labels: {severity: page, run: _standing}
            exp_annotations:
              summary: "No worker reaches any LLM server"
              runbook: docs/fleet.md#alerts
  - name: sandboxes that are used up are no anomaly
    interval: 1m
    input_series:
      - {series: 'case2code_exec_sandboxes_retired_total{run="demo", reason="used_up"}', values: "0+9x40"}
      - {series: 'case2code_exec_sandboxes_retired_total{run="demo", reason="anomaly"}', values: "0x20 1+1x20"}
    alert_rule_test:
      - {eval_time: 19m, alertname: SandboxAnomalies, exp_alerts: []}
      - eval_time: 36m
        alertname: SandboxAnomalies
        exp_alerts:
          - exp_labels: {severity: ticket, run: demo}
            exp_annotations:
              summary: "15 sandboxes broke or did not open within 15 minutes"
              runbook: docs/fleet.md#alerts
  - name: the coordinator's disk
    interval: 1m
    input_series: [{series: 'case2code_sink_disk_free_bytes{run="demo"}', values: "6e9x4 4e9x10"}]
    alert_rule_test:
      - {eval_time: 4m, alertname: SinkDisk, exp_alerts: []}
      - eval_time: 8m
        alertname: SinkDisk
        exp_alerts:
          - exp_labels: {severity: page, run: demo}
            exp_annotations:
              summary: "Run demo: the coordinator's disk is nearly full, or refuses writes"
              runbook: docs/fleet.md#alerts
  - name: publishes without confirms, and with
    interval: 30s
    input_series:
      - {series: 'case2code_broker_publishes_in_flight{run="demo", instance="a"}', values: "5x40"}
      - {series: 'case2code_broker_publishes_total{run="demo", instance="a", outcome="confirmed"}', values: "9x40"}
      - {series: 'case2code_broker_publishes_in_flight{run="demo", instance="b"}', values: "5x40"}
      - {series: 'case2code_broker_publishes_total{run="demo", instance="b", outcome="confirmed"}', values: "9+3x40"}
    alert_rule_test:
      - eval_time: 6m
        alertname: PublisherBlocked
        exp_alerts:
          - exp_labels: {severity: page, run: demo, instance: a}
            exp_annotations:
              summary: "a waits for the broker's confirms and gets none"
              runbook: docs/fleet.md#alerts
  - name: a process repeats an error, and later all do because the broker is down
    interval: 1m
    input_series:
      - {series: 'up{job="rabbitmq"}', values: "1x9 0x10"}
      - {series: 'case2code_process_problems{run="demo", instance="llm"}', values: "0 0 1x20"}
      - {series: 'case2code_process_problems{run="demo", instance="exec"}', values: "0x9 1x10"}
    alert_rule_test:
      - {eval_time: 2m, alertname: RepeatedError, exp_alerts: []}
      - eval_time: 4m
        alertname: RepeatedError
        exp_alerts:
          - exp_labels: {severity: ticket, run: demo, instance: llm}
            exp_annotations:
              summary: "llm logs an error again and again; `case2code status` shows it"
              runbook: docs/fleet.md#alerts
      - {eval_time: 13m, alertname: RepeatedError, exp_alerts: []}
  - name: of three parts, the first is stopped, the second takes no outcomes, and the third is finished
    interval: 1m
    input_series:
      - {series: 'case2code_run_state{run="big.part-1-of-3", state="running"}', values: "1x30"}
      - {series: 'case2code_run_state{run="big.part-2-of-3", state="running"}', values: "0x30"}
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="big.part-0-of-3.outcomes"}', values: "5x30"}
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="big.part-1-of-3.outcomes"}', values: "9x30"}
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="big.part-2-of-3.outcomes"}', values: "3x30"}
    alert_rule_test:
      - eval_time: 17m
        alertname: QueueWithoutConsumers
        exp_alerts:
          - exp_labels: {severity: page, run: big.part-1-of-3, queue: big.part-1-of-3.outcomes}
            exp_annotations:
              summary: "9 messages wait in big.part-1-of-3.outcomes and nobody consumes them"
              runbook: docs/fleet.md#alerts
  - name: the queues of parts have no consumers because the LLM servers are down
    interval: 1m
    input_series:
      - {series: 'case2code_llm_resting{run="_standing", endpoint="a"}', values: "1x20"}
      - {series: 'case2code_run_state{run="big.part-0-of-3", state="running"}', values: "1x20"}
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="big.part-0-of-3.functions"}', values: "7x20"}
      - {series: 'rabbitmq_detailed_queue_messages_ready{queue="big.part-1-of-3.functions"}', values: "7x20"}
    alert_rule_test:
      - {eval_time: 10m, alertname: QueueWithoutConsumers, exp_alerts: []}
      - eval_time: 10m
        alertname: LlmAllDown
        exp_alerts:
          - exp_labels: {severity: page, run: _standing}
            exp_annotations:
              summary: "No worker reaches any LLM server"
              runbook: docs/fleet.md#alerts
  - name: one part stands still with a full disk, while another works
    interval: 1m
    input_series:
      - {series: 'case2code_sink_items{run="big.part-0-of-3"}', values: "0x20"}
      - {series: 'case2code_sink_items{run="big.part-1-of-3"}', values: "0x20"}
      - {series: 'case2code_sink_last_progress_timestamp_seconds{run="big.part-0-of-3"}', values: "0+60x20"}
      - {series: 'case2code_sink_last_progress_timestamp_seconds{run="big.part-1-of-3"}', values: "0x20"}
      - {series: 'case2code_sink_disk_free_bytes{run="big.part-0-of-3"}', values: "9e9x20"}
      - {series: 'case2code_sink_disk_free_bytes{run="big.part-1-of-3"}', values: "0x20"}
      - {series: 'case2code_run_state{run="big.part-0-of-3", state="running"}', values: "1x20"}
      - {series: 'case2code_run_state{run="big.part-1-of-3", state="running"}', values: "1x20"}
    alert_rule_test:
      - eval_time: 12m
        alertname: NoProgress
        exp_alerts:
          - exp_labels: {severity: page, run: big.part-1-of-3}
            exp_annotations:
              summary: "Run big.part-1-of-3: no outcome reached the disk for 10 minutes; `case2code status` says why"
              runbook: docs/fleet.md#alerts
      - eval_time: 12m
        alertname: SinkDisk
        exp_alerts:
          - exp_labels: {severity: page, run: big.part-1-of-3}
            exp_annotations:
              summary: "Run big.part-1-of-3: the coordinator's disk is nearly full, or refuses writes"
              runbook: docs/fleet.md#alerts
  - name: one of two LLM servers is down
    interval: 15s
    input_series:
      - {series: 'case2code_llm_resting{run="_standing", endpoint="http://a/v1"}', values: 1x40}
      - {series: 'case2code_llm_resting{run="_standing", endpoint="http://b/v1"}', values: 0x20 1x20}
    alert_rule_test:
      - eval_time: 3m
        alertname: LlmServerDown
        exp_alerts:
          - exp_labels: {severity: ticket, run: _standing, endpoint: "http://a/v1"}
            exp_annotations:
              summary: The LLM server http://a/v1 fails or hangs, and the others do its work
              runbook: docs/fleet.md#alerts
      - {eval_time: 8m, alertname: LlmServerDown, exp_alerts: []}
