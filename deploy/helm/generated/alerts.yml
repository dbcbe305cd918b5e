# Written by deploy/generate.py from prometheus/alerts.yml; do not edit.
# What wakes someone up. docs/fleet.md says what to do at each; `promtool test rules tests/*.yml` tests them.
# A run that is finished, stopped or out of budget fires none.
# BrokerDown, ProcessDown and CrashLoop come first: without these processes the others have nothing to go by.
# In a run with parts, workers have the label run="NAME". Coordinators have run="NAME.part-K-of-N", and the names of the
# queues begin with that. An alert about one part names the part.
# The servers and sandboxes of workers serve all runs, and have run="_standing".
groups:
  - name: case2code
    rules:
      - alert: BrokerDown
        expr: (max(up{job=~"rabbitmq.*"}) or vector(0)) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Prometheus reaches no node of the broker: nothing moves"
          runbook: docs/fleet.md#alerts
      - alert: ProcessDown
        # A coordinator ends on its own, and may stay a target. The alert CoordinatorGone watches it.
        expr: |
          up{job="case2code", instance!~"coordinator .+"} == 0
          unless on (instance) last_over_time(case2code_sink_last_progress_timestamp_seconds[1d])
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: docs/fleet.md#alerts
      - alert: CrashLoop
        # A worker that reaches no LLM server at its start ends and tries again. The alert for that is LlmAllDown.
        # Compose restarts a coordinator that has reached its budget, and a user may start one run after another.
        expr: |
          max by (instance) (changes(process_start_time_seconds{job="case2code"}[15m])) >= 4
          unless on (instance) min by (instance) (min_over_time(case2code_llm_resting[5m])) == 1
          unless on (instance) max_over_time(case2code_run_state{state=~"finished|stopped|out_of_budget"}[15m]) == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} was started {{ $value }} times again within 15 minutes"
          runbook: docs/fleet.md#alerts
      - alert: CoordinatorGone
        # The newest coordinator of the run counts. The alert ends when the run goes on or is purged, or after a day.
        # A run that fails at its start or at its end has no queues. Its alert ends after an hour.
        expr: |
          max by (run) (
            last_over_time(case2code_run_state{state=~"starting|running|failed"}[1d]) == 1
            and on (run, instance) topk by (run) (1, last_over_time(case2code_sink_last_progress_timestamp_seconds[1d])))
          unless on (run) case2code_run_state{state=~"starting|running"} == 1
          and on (run) (
            label_replace(rabbitmq_detailed_queue_messages{queue=~".+\\.outcomes"}, "run", "$1", "queue", "(.+)\\.outcomes")
            or last_over_time(case2code_run_state{state="failed"}[1h]) == 1)
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "Run {{ $labels.run }}: its coordinator has failed or was killed; read its log, and repeat its command"
          runbook: docs/fleet.md#alerts
      - alert: RepeatedError
        # Without the broker, every process repeats an error.
        expr: max by (run, instance) (case2code_process_problems) > 0 unless on () ALERTS{alertname="BrokerDown"}
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} logs an error again and again; `case2code status` shows it"
          runbook: docs/fleet.md#alerts
      - alert: NoProgress
        # A run with a slow model still uses tokens.
        expr: |
          (time() - max by (run) (case2code_sink_last_progress_timestamp_seconds) > 600)
          and on (run) (max by (run) (case2code_sink_items) == 0 or max by (run) (case2code_sink_items) > max by (run) (case2code_sink_outcomes_total))
          and on (run) case2code_run_state{state="running", run!=""} == 1
          unless on (run) changes(case2code_run_usage{measure="tokens"}[10m]) > 0
        labels: {severity: page}
        annotations:
          summary: "Run {{ $labels.run }}: no outcome reached the disk for 10 minutes; `case2code status` says why"
          runbook: docs/fleet.md#alerts
      - alert: QueueWithoutConsumers
        # The queues of a run without a working coordinator are meant to wait. If worker-llm reaches no server, LlmAllDown fires.
        expr: |
          max by (run, queue) (
            label_replace(
              (sum by (queue) (rabbitmq_detailed_queue_messages_ready{queue=~".+\\.(functions|inputs|outcomes|repairs|reviews|attempts)"}) > 0)
              unless on (queue) (sum by (queue) (rabbitmq_detailed_queue_consumers) > 0),
              "run", "$1", "queue", "(.+)\\.[^.]+"))
          and on (run) (case2code_run_state{state="running"} == 1 or case2code_process_info{process=~"serve|eval|solve"})
          unless on (queue) (
            rabbitmq_detailed_queue_messages_ready{queue!~".+\\.(inputs|outcomes)"}
            and on () ALERTS{alertname="LlmAllDown", run="_standing"})
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} messages wait in {{ $labels.queue }} and nobody consumes them"
          runbook: docs/fleet.md#alerts
      - alert: DeadLetters
        expr: |
          sum by (run, queue) (
            label_replace(rabbitmq_detailed_queue_messages_ready{queue=~".+\\.dead"}, "run", "$1", "queue", "(.+)\\.dead")) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} messages in {{ $labels.queue }} that nobody could attribute"
          runbook: docs/fleet.md#alerts
      - alert: YieldCollapsed
        expr: |
          (sum by (run, stage) (rate(case2code_stage_done_total{outcome=~"pass|repair|review"}[15m]))
            / sum by (run, stage) (rate(case2code_stage_done_total[15m])) < 0.3)
          and (sum by (run, stage) (increase(case2code_stage_done_total[15m])) > 100)
          and (sum by (run, stage) (increase(case2code_stage_done_total[3m])) > 0)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Run {{ $labels.run }}: {{ $labels.stage }} passes only {{ $value | humanizePercentage }} of its records"
          runbook: docs/fleet.md#alerts
      - alert: LlmAllDown
        # A minute bridges the restart of a worker that reaches no server at its start.
        expr: min by (run) (min_over_time(case2code_llm_resting[1m])) == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "No worker reaches any LLM server"
          runbook: docs/fleet.md#alerts
      - alert: LlmServerDown
        expr: |
          min by (run, endpoint) (case2code_llm_resting) == 1
          unless on (run) min by (run) (case2code_llm_resting) == 1
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The LLM server {{ $labels.endpoint }} fails or hangs, and the others do its work"
          runbook: docs/fleet.md#alerts
      - alert: SandboxAnomalies
        expr: |
          sum by (run) (increase(case2code_exec_sandboxes_retired_total{reason=~"anomaly|failed_check"}[15m])) > 3
          or sum by (run) (increase(case2code_exec_sandboxes_failed_total[15m])) > 10
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} sandboxes broke or did not open within 15 minutes"
          runbook: docs/fleet.md#alerts
      - alert: SinkDisk
        expr: |
          min by (run) (case2code_sink_disk_free_bytes) < 5e9
          unless on (run) max by (run) (case2code_run_state{state=~"starting|running"}) == 0
          or sum by (run) (increase(case2code_sink_disk_errors_total[5m])) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Run {{ $labels.run }}: the coordinator's disk is nearly full, or refuses writes"
          runbook: docs/fleet.md#alerts
      - alert: PublisherBlocked
        expr: |
          (sum by (run, instance) (case2code_broker_publishes_in_flight) > 0)
          and on (run, instance) (sum by (run, instance) (increase(case2code_broker_publishes_total{outcome="confirmed"}[2m])) == 0)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} waits for the broker's confirms and gets none"
          runbook: docs/fleet.md#alerts
