# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: dcosforge_cluster_verdict{cluster="a",verdict="down"}
        values: 0x5 1x30
      - series: dcosforge_cluster_verdict{cluster="b",verdict="down"}
        values: 0x35
      - series: dcosforge_cluster_verdict{cluster="b",verdict="degraded"}
        values: 0x35
      - series: dcosforge_zookeeper_leader{cluster="a",node="m1",role="master"}
        values: 1x5 0x30
      - series: dcosforge_zookeeper_leader{cluster="a",node="m2",role="master"}
        values: 0x35
      - series: dcosforge_zookeeper_leader{cluster="b",node="n1",role="master"}
        values: 1x35
      - series: dcosforge_read_timestamp_seconds{cluster="a"}
        values: 0x35
      - series: dcosforge_read_timestamp_seconds{cluster="b"}
        values: 0+60x35
      - series: dcosforge_component_state{cluster="a",node="m1",role="master",component="docker"}
        values: 2x5 3x30
    alert_rule_test:
      - alertname: DCOSClusterDown
        eval_time: 7m
        exp_alerts: []
      - alertname: DCOSClusterDown
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, verdict: down}
            exp_annotations:
              summary: The DC/OS cluster a is down.
              description: Run dcosforge diagnose to find the root cause.
      - alertname: DCOSClusterDegraded
        eval_time: 30m
        exp_alerts: []
      - alertname: DCOSQuorumLost
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a}
            exp_annotations:
              summary: ZooKeeper in a has 0 leaders instead of one.
              description: No new tasks start until the quorum is restored. Run dcosforge diagnose.
      - alertname: DCOSComponentFailed
        eval_time: 20m
        exp_alerts:
          - exp_labels:
              {severity: warning, cluster: a, node: m1, role: master, component: docker}
            exp_annotations:
              summary: docker on m1 in a failed.
              description: Run dcosforge diagnose to find the root cause.
      - alertname: DCOSReadingOld
        eval_time: 10m
        exp_alerts: []
      - alertname: DCOSReadingOld
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: The metrics of the DC/OS cluster a are stale.
              description: Check the journal of dcosforge-metrics.service, which collects them.
  - interval: 1m
    input_series:
      - {series: 'dcosforge_master_failure_tolerated{cluster="a"}', values: 1x5 0x30}
      - {series: 'dcosforge_zookeeper_serving{cluster="a",node="m1"}', values: 1x35}
      - {series: 'dcosforge_zookeeper_serving{cluster="a",node="m2"}', values: 1x35}
      - {series: 'dcosforge_zookeeper_serving{cluster="a",node="m3"}', values: 1x35}
      - {series: 'dcosforge_master_failure_tolerated{cluster="single"}', values: 0x35}
      - {series: 'dcosforge_zookeeper_serving{cluster="single",node="m1"}', values: 1x35}
    alert_rule_test:
      - alertname: DCOSMasterFailureNotTolerated
        eval_time: 18m
        exp_alerts: []
      - alertname: DCOSMasterFailureNotTolerated
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: The DC/OS cluster a would not survive the loss of a master.
              description: Do not restart a master. Run dcosforge status to see why.
  - interval: 1m
    input_series:
      - series: dcosforge_component_state{cluster="a",node="a1",role="agent",component="access"}
        values: 0x5 3x5
    alert_rule_test:
      - alertname: DCOSAccessNotRevoked
        eval_time: 9m
        exp_alerts:
          - exp_labels:
              {severity: critical, cluster: a, node: a1, role: agent, component: access}
            exp_annotations:
              summary: a1 in a admits a removed key or address.
              description: Run dcosforge repair --auto to give it the cluster's record of access.
  - interval: 1m
    input_series:
      - {series: 'dcosforge_last_backup_timestamp_seconds{cluster="a"}', values: 0x1620}
      - {series: 'dcosforge_last_backup_timestamp_seconds{cluster="b"}', values: 0x1440 86400x180}
    alert_rule_test:
      - alertname: DCOSBackupOld
        eval_time: 26h
        exp_alerts: []
      - alertname: DCOSBackupOld
        eval_time: 27h
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: The DC/OS cluster a has had no good backup for over a day.
              description: Run dcosforge backup to see why, and check the job that should run it.
  - interval: 1m
    input_series:
      - series: dcosforge_workload_wanted_members{cluster="a",workload="/web"}
        values: 2x20
      - series: dcosforge_workload_ready_members{cluster="a",workload="/web"}
        values: 1x20
      - series: dcosforge_workload_drained_members{cluster="a",workload="/web"}
        values: 0x20
      - series: dcosforge_workload_wanted_members{cluster="a",workload="/db"}
        values: 1x20
      - series: dcosforge_workload_ready_members{cluster="a",workload="/db"}
        values: 0x20
      - series: dcosforge_workload_drained_members{cluster="a",workload="/db"}
        values: 1x20
    alert_rule_test:
      - alertname: DCOSWorkloadShort
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, workload: /web}
            exp_annotations:
              summary: /web in a lacks ready members.
              description: Run dcosforge status to see why.
