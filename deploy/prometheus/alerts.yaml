# Alert rules for Grapevine; see docs/how-to/monitoring.md. They expect a scrape at least every 30 s.
groups:
  - name: grapevine-health
    rules:
      # A node reports a single loss for only 40 s, which would be over before an alert fires.
      # It reports a failed job until the next success, which may come before any scrape, so the age of the failure counts too.
      - record: reason:grapevine_unhealthy:recent
        expr: >
          grapevine_unhealthy > 0
          or max_over_time(grapevine_unhealthy{reason=~"messages_lost|state_set_aside|decoding_failed|listener_stalled|operation_failing"}[2m]) > 0
          or label_replace(label_replace(
            min without (name) (grapevine_job_since_failure_seconds) < 240,
            "feature", "coordination", "", ""), "reason", "job_failing", "", "")

      - alert: GrapevineNodeUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="node"}
        for: 1m
        labels: {severity: critical}
        annotations: &reason
          summary: "{{ $labels.node }} reports {{ $labels.reason }}"
          description: "grapevine health names the cause and what is affected."
          runbook: "docs/how-to/runbook.md#{{ $labels.reason }}"

      - alert: GrapevineMembershipUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="membership"}
        for: 1m
        labels: {severity: critical}
        annotations: *reason

      - alert: GrapevineNetworkUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="network"}
        for: 1m
        labels: {severity: warning}
        annotations: *reason

      - alert: GrapevineSeedsUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="seeds"}
        for: 1m
        labels: {severity: warning}
        annotations: *reason

      - alert: GrapevineStateUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="state"}
        for: 1m
        labels: {severity: critical}
        annotations: *reason

      - alert: GrapevineRingUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="rings"}
        for: 1m
        labels: {severity: critical}
        annotations: *reason

      # After a minute without their arbiter, rings with the default grace period have stopped.
      - alert: GrapevineArbiterUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="arbiter"}
        for: 1m
        labels: {severity: critical}
        annotations: *reason

      - alert: GrapevineTopicUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="topics"}
        for: 1m
        labels: {severity: critical}
        annotations: *reason

      - alert: GrapevineRpcUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="rpc"}
        for: 1m
        labels: {severity: critical}
        annotations: *reason

      - alert: GrapevineServiceUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="services"}
        for: 1m
        labels: {severity: critical}
        annotations: *reason

      - alert: GrapevineCacheUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="caches"}
        for: 1m
        labels: {severity: warning}
        annotations: *reason

      - alert: GrapevineCoordinationUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="coordination"} unless grapevine_unhealthy{reason="definitions_differ"}
        for: 1m
        labels: {severity: warning}
        annotations: *reason

      # Members differ during every rollout that changes a job or a limit.
      - alert: GrapevineCoordinationUnhealthy
        expr: reason:grapevine_unhealthy:recent{reason="definitions_differ"}
        for: 15m
        labels: {severity: warning}
        annotations: *reason

      - alert: GrapevineCertificateUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="certificates"}
        for: 1m
        labels: {severity: warning}
        annotations: *reason

      - alert: GrapevineDiskUnhealthy
        expr: reason:grapevine_unhealthy:recent{feature="disk"}
        for: 1m
        labels: {severity: critical}
        annotations: *reason

  - name: grapevine-warnings
    rules:
      # Remembers that a target has a node for as long as it is a target, and across a restart of Prometheus.
      - record: instance:grapevine_expected:bool
        expr: >
          0 * up + 1 and on (job, instance)
          (grapevine_inputs_total or last_over_time(instance:grapevine_expected:bool[15m]))

      # Not up == 0: a process may outlive its node, which takes its meters with it.
      - alert: GrapevineDown
        expr: instance:grapevine_expected:bool unless on (job, instance) grapevine_inputs_total
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer, or its node has stopped"
          runbook: docs/how-to/monitoring.md#grapevinedown

      - alert: GrapevineLockedWorkFailed
        expr: >
          increase(grapevine_lock_work_failures_total[4m]) > 0
          or (grapevine_lock_work_failures_total unless grapevine_lock_work_failures_total offset 4m)
        labels: {severity: warning}
        annotations:
          summary: "work under a lock has failed on {{ $labels.node }}, and no caller was told"
          runbook: docs/how-to/monitoring.md#grapevinelockedworkfailed

      - alert: GrapevineMemberFailed
        expr: max by (namespace, job) (grapevine_members{status="failed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A member of {{ $labels.job }} has failed or is cut off"
          runbook: docs/how-to/monitoring.md#grapevinememberfailed

      - alert: GrapevineQuotaNearlyFull
        expr: max by (namespace, job, collection) (grapevine_state_quota_usage_ratio) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.collection }} in {{ $labels.job }} uses {{ $value | humanizePercentage }} of its quota"
          runbook: docs/how-to/monitoring.md#grapevinequotanearlyfull

      - alert: GrapevineServiceDown
        expr: >
          sum by (namespace, job, service_name) (grapevine_service_local_instances{health="critical"}) > 0
          unless sum by (namespace, job, service_name) (grapevine_service_local_instances{health!="critical"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "All instances of {{ $labels.service_name }} fail their health checks"
          runbook: docs/how-to/monitoring.md#grapevineservicedown
