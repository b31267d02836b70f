# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 30s
tests:
  - name: a ring that starts is no fault, but one that stays unavailable is
    interval: 30s
    input_series:
      - {series: 'grapevine_unhealthy{node="a", feature="rings", reason="ring_unavailable"}', values: 1 1 0 0 1 1 1 0}
    alert_rule_test:
      - {eval_time: 30s, alertname: GrapevineRingUnhealthy}
      - {eval_time: 1m, alertname: GrapevineRingUnhealthy}
      - eval_time: 3m
        alertname: GrapevineRingUnhealthy
        exp_alerts:
          - exp_labels: {severity: critical, node: a, feature: rings, reason: ring_unavailable}
            exp_annotations:
              summary: a reports ring_unavailable
              description: grapevine health names the cause and what is affected.
              runbook: docs/how-to/runbook.md#ring_unavailable
      - {eval_time: 3m30s, alertname: GrapevineRingUnhealthy}

  - name: a loss fires although only one scrape saw it
    interval: 30s
    input_series:
      - {series: 'grapevine_unhealthy{node="a", feature="topics", reason="messages_lost"}', values: 0 1 0x10}
    alert_rule_test:
      - eval_time: 1m30s
        alertname: GrapevineTopicUnhealthy
        exp_alerts:
          - exp_labels: {severity: critical, node: a, feature: topics, reason: messages_lost}
            exp_annotations:
              summary: a reports messages_lost
              description: grapevine health names the cause and what is affected.
              runbook: docs/how-to/runbook.md#messages_lost
      - {eval_time: 3m, alertname: GrapevineTopicUnhealthy}

  - name: a failed job fires although it has succeeded again before any scrape, and a rollout that changes a job does not
    interval: 30s
    input_series:
      - {series: 'grapevine_job_since_failure_seconds{node="a", name="invoices"}', values: _ _ 10+30x22}
      - {series: 'grapevine_unhealthy{node="a", feature="coordination", reason="definitions_differ"}', values: 1x20 0x4}
    alert_rule_test:
      - eval_time: 2m30s
        alertname: GrapevineCoordinationUnhealthy
        exp_alerts:
          - exp_labels: {severity: warning, node: a, feature: coordination, reason: job_failing}
            exp_annotations:
              summary: a reports job_failing
              description: grapevine health names the cause and what is affected.
              runbook: docs/how-to/runbook.md#job_failing
      - {eval_time: 7m30s, alertname: GrapevineCoordinationUnhealthy}

  - name: each failure of work under a lock fires, also the first, which creates the counter
    interval: 1m
    input_series:
      - {series: 'grapevine_lock_work_failures_total{node="a"}', values: _ 1x10 2x10}
    alert_rule_test:
      - eval_time: 2m
        alertname: GrapevineLockedWorkFailed
        exp_alerts: &work
          - exp_labels: {severity: warning, node: a}
            exp_annotations:
              summary: work under a lock has failed on a, and no caller was told
              runbook: docs/how-to/monitoring.md#grapevinelockedworkfailed
      - {eval_time: 9m, alertname: GrapevineLockedWorkFailed}
      - {eval_time: 13m, alertname: GrapevineLockedWorkFailed, exp_alerts: *work}

  - name: a crashed process and a closed node stay down; a removed target and another program do not count
    interval: 1m
    input_series:
      - {series: 'up{instance="crashed"}', values: 1 0x60}
      - {series: 'up{instance="closed"}', values: 1x60}
      - {series: 'up{instance="removed"}', values: 1 stale}
      - {series: 'up{instance="running"}', values: 1x60}
      - {series: 'up{instance="other"}', values: 1 0x60}
      - {series: 'grapevine_inputs_total{instance="crashed"}', values: 1 stale}
      - {series: 'grapevine_inputs_total{instance="closed"}', values: 1 stale}
      - {series: 'grapevine_inputs_total{instance="removed"}', values: 1 stale}
      - {series: 'grapevine_inputs_total{instance="running"}', values: 1x60}
    alert_rule_test:
      - {eval_time: 2m, alertname: GrapevineDown}
      - eval_time: 5m
        alertname: GrapevineDown
        exp_alerts: &down
          - exp_labels: {severity: critical, instance: crashed}
            exp_annotations:
              summary: crashed does not answer, or its node has stopped
              runbook: docs/how-to/monitoring.md#grapevinedown
          - exp_labels: {severity: critical, instance: closed}
            exp_annotations:
              summary: closed does not answer, or its node has stopped
              runbook: docs/how-to/monitoring.md#grapevinedown
      - {eval_time: 1h, alertname: GrapevineDown, exp_alerts: *down}

  - name: what all members see fires once
    interval: 1m
    input_series:
      - {series: 'grapevine_members{job="shop", node="a", status="failed"}', values: 1x6}
      - {series: 'grapevine_members{job="shop", node="b", status="failed"}', values: 1x6}
      - {series: 'grapevine_members{job="shop", node="b", status="left"}', values: 7x6}
      - {series: 'grapevine_state_quota_usage_ratio{job="shop", node="a", collection="carts"}', values: 0.85x6}
      - {series: 'grapevine_state_quota_usage_ratio{job="shop", node="b", collection="carts"}', values: 0.85x6}
      - {series: 'grapevine_state_quota_usage_ratio{job="shop", node="b", collection="stock"}', values: 0.79x6}
    alert_rule_test:
      - {eval_time: 4m, alertname: GrapevineMemberFailed}
      - {eval_time: 4m, alertname: GrapevineQuotaNearlyFull}
      - eval_time: 5m
        alertname: GrapevineMemberFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: shop}
            exp_annotations:
              summary: "A member of shop has failed or is cut off"
              runbook: docs/how-to/monitoring.md#grapevinememberfailed
      - eval_time: 5m
        alertname: GrapevineQuotaNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, job: shop, collection: carts}
            exp_annotations:
              summary: carts in shop uses 85% of its quota
              runbook: docs/how-to/monitoring.md#grapevinequotanearlyfull

  - name: a service is down only if all its instances are
    interval: 1m
    input_series:
      - {series: 'grapevine_service_local_instances{node="a", service_name="db", health="critical"}', values: 1x6}
      - {series: 'grapevine_service_local_instances{node="a", service_name="db", health="passing"}', values: 0x6}
      - {series: 'grapevine_service_local_instances{node="a", service_name="web", health="critical"}', values: 1x6}
      - {series: 'grapevine_service_local_instances{node="b", service_name="web", health="passing"}', values: 1x6}
    alert_rule_test:
      - eval_time: 5m
        alertname: GrapevineServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, service_name: db}
            exp_annotations:
              summary: All instances of db fail their health checks
              runbook: docs/how-to/monitoring.md#grapevineservicedown
