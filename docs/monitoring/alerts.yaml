# Alert rules for the metrics of `dcosforge status -o prometheus`; one reading a minute is assumed.
groups:
  - name: dcosforge
    rules:
      - alert: DCOSClusterDown
        expr: dcosforge_cluster_verdict{verdict="down"} == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The DC/OS cluster {{ $labels.cluster }} is down.
          description: Run dcosforge diagnose to find the root cause.
      - alert: DCOSClusterDegraded
        expr: dcosforge_cluster_verdict{verdict="degraded"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The DC/OS cluster {{ $labels.cluster }} is degraded.
          description: Run dcosforge diagnose to find the root cause.
      - alert: DCOSClusterUnknown
        expr: dcosforge_cluster_verdict{verdict="unknown"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The health of the DC/OS cluster {{ $labels.cluster }} is unknown.
          description: dcosforge cannot reach the nodes. Check the hypervisor and the network.
      - alert: DCOSQuorumLost
        expr: sum by (cluster) (dcosforge_zookeeper_leader) != 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: ZooKeeper in {{ $labels.cluster }} has {{ $value }} leaders instead of one.
          description: No new tasks start until the quorum is restored. Run dcosforge diagnose.
      - alert: DCOSMasterNotServing
        expr: dcosforge_zookeeper_serving == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: ZooKeeper on {{ $labels.node }} in {{ $labels.cluster }} is not serving.
          description: The quorum now tolerates one fewer master failure.
      # Not for a single master, which never tolerates one.
      - alert: DCOSMasterFailureNotTolerated
        expr: >-
          dcosforge_master_failure_tolerated == 0
          and on (cluster) count by (cluster) (dcosforge_zookeeper_serving) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The DC/OS cluster {{ $labels.cluster }} would not survive the loss of a master.
          description: Do not restart a master. Run dcosforge status to see why.
      - alert: DCOSMachineStopped
        expr: dcosforge_node_machine_running == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The VM {{ $labels.node }} in {{ $labels.cluster }} is not running.
          description: Run dcosforge repair to see how to fix it.
      - alert: DCOSWorkloadShort
        expr: >-
          dcosforge_workload_ready_members + dcosforge_workload_drained_members
          < dcosforge_workload_wanted_members
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.workload }} in {{ $labels.cluster }} lacks ready members."
          description: Run dcosforge status to see why.
      - alert: DCOSComponentFailed
        expr: dcosforge_component_state == 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.component }} on {{ $labels.node }} in {{ $labels.cluster }} failed."
          description: Run dcosforge diagnose to find the root cause.
      - alert: DCOSAccessNotRevoked
        expr: dcosforge_component_state{component="access"} == 3
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} in {{ $labels.cluster }} admits a removed key or address."
          description: Run dcosforge repair --auto to give it the cluster's record of access.
      - alert: DCOSNodeSlow
        expr: dcosforge_node_answer_seconds > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} in {{ $labels.cluster }} takes {{ $value }} s to respond."
          description: The node's CPUs or disk are overloaded.
      # For nightly backups: a day, and two hours to wait for the lock and to run.
      - alert: DCOSBackupOld
        expr: time() - dcosforge_last_backup_timestamp_seconds > 26 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The DC/OS cluster {{ $labels.cluster }} has had no good backup for over a day.
          description: Run dcosforge backup to see why, and check the job that should run it.
      - alert: DCOSReadingOld
        expr: time() - dcosforge_read_timestamp_seconds > 600
        labels: {severity: warning}
        annotations:
          summary: The metrics of the DC/OS cluster {{ $labels.cluster }} are stale.
          description: Check the journal of dcosforge-metrics.service, which collects them.
