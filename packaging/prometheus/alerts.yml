# Prometheus alerting rules for Conclave. Give each cell a job of its own, with "conclave" in its name.
# Some metrics have ZooKeeper's names, so the rules can also match ZooKeeper servers.
groups:
  - name: conclave
    rules:
      - alert: ConclaveServerDown
        expr: up{job=~".*conclave.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: Start the server, or check its HTTP port.
      - alert: ConclaveNotServing
        expr: conclave_serving + conclave_witness == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not serve clients."
          description: Run `conclave doctor`.
      # Only the master reports this metric, and a cell with fewer than three voters never tolerates a failure.
      - alert: ConclaveNoFailureTolerated
        expr: >-
          max by (job) (max_over_time(conclave_failures_tolerated[1m])) == 0
          and max by (job) (max_over_time(quorum_size[1m])) > 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "One more failure would stop the cell {{ $labels.job }}."
          description: Do not restart any replica. Run `conclave doctor`, which names the fix.
      - alert: ConclaveReplicaFailed
        expr: >-
          max by (job, replica, cause, peer)
          (conclave_problem{cause!~"behind|disk_low|disk_slow|link_slow|memory_low|no_lock_service"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} of {{ $labels.job }} has the problem {{ $labels.cause }}."
          description: Run `conclave doctor`, which names the fix.
      # A replica that keeps reconnecting has no single cause for long enough.
      - alert: ConclaveReplicaFlapping
        expr: >-
          count_over_time((max by (job, replica)
          (conclave_problem{cause!~"behind|disk_low|disk_slow|link_slow|memory_low|no_lock_service"}) > 0)[10m:1m]) >= 5
          unless on (job, replica) count_over_time(ALERTS{alertname="ConclaveReplicaFailed",alertstate="firing"}[10m])
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} of {{ $labels.job }} has had problems for 5 of the last 10 minutes."
          description: Run `conclave doctor`, and check the replica's log and its links.
      - alert: ConclaveReplicaDegraded
        expr: >-
          max by (job, replica, cause)
          (conclave_problem{cause=~"behind|disk_low|disk_slow|link_slow|memory_low|no_lock_service"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} of {{ $labels.job }} has the problem {{ $labels.cause }}."
          description: Run `conclave doctor`, which names the fix.
      - alert: ConclaveVoterMissing
        expr: quorum_size - 1 > synced_followers
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A voter does not follow the master {{ $labels.instance }}."
          description: Start or replace the voter that `conclave doctor` names.
      - alert: ConclaveMasterChanged
        expr: increase(election_time_count[5m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} was without a master."
          description: Run `conclave why master`.
      - alert: ConclaveReplicaLagging
        expr: conclave_peer_lag > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} is falling behind."
          description: Check its disk, its CPU and its network.
      - alert: ConclaveMemoryNearlyFull
        expr: >-
          conclave_tree_bytes > 0.8 * (conclave_tree_bytes_max > 0)
          or conclave_tree_overwritten_bytes > 0.4 * (conclave_tree_bytes_max > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The data or the etcd history of {{ $labels.instance }} is near its memory limit."
          description: Run conclave doctor, and free or add memory before writes are refused.
      - alert: ConclaveSlowDisk
        expr: fsynctime{quantile="0.99"} > 100
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The 99th percentile of fsync on {{ $labels.instance }} is above 100 ms."
          description: Put the journal on an SSD that no other program keeps busy.
      - alert: ConclaveJournalDamaged
        expr: conclave_damaged > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The journal of {{ $labels.instance }} is damaged, and no peer has repaired it."
          description: Start all replicas, and check this one's disk.
      - alert: ConclaveStateWasCorrupt
        expr: increase(digest_mismatches_count[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The state of {{ $labels.instance }} was found corrupt."
          description: Read its log, and test the machine's memory.
      - alert: ConclaveStateNotRepaired
        expr: conclave_state_wrong + conclave_state_disputed > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.instance }} is corrupt or disputed."
          description: Start all replicas, and enable digests.heal.
      - alert: ConclaveAuditRecordsLost
        expr: increase(conclave_audit_dropped[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped audit records."
          description: Check where the audit log goes, or raise audit.queue_bytes_max.
      - alert: ConclaveCertificateExpiring
        expr: >-
          (conclave_certificate_expiry_seconds > 0) - time() < 14 * 86400
          or (conclave_peer_certificate_expiry_seconds > 0) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within two weeks."
          description: Replace its file. The server reloads it without a restart.
      - alert: ConclaveRevocationListExpiring
        expr: >-
          (conclave_crl_expiry_seconds > 0) - time() < 86400
          or (conclave_peer_crl_expiry_seconds > 0) - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "A revocation list of {{ $labels.instance }} expires within a day."
          description: Replace its file, or TLS connections will be refused.
      - alert: ConclaveBackupOverdue
        expr: min by (job) (time() - conclave_backup_time_seconds - conclave_backup_interval_seconds) > 1800
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has no recent verified backup."
          description: Run conclave doctor, which shows why the backups fail.
      - alert: ConclaveArchiveStalled
        expr: min by (job) (time() - conclave_backup_archive_time_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The log of {{ $labels.job }} is not being archived."
          description: Run conclave doctor, and check that backup.directory is mounted and has free space.
      - alert: ConclaveArchiveGap
        expr: min by (job) (conclave_backup_gap_time_seconds - (conclave_backup_time_seconds != 0)) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} has missed log entries since the last backup."
          description: Some points in time cannot be restored. Run conclave doctor.
      - alert: ConclaveUpgradeUnfinished
        expr: count by (job) (count by (job, build) (conclave_build_info)) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The servers of {{ $labels.job }} run different builds."
          description: Finish the upgrade, or roll it back.
