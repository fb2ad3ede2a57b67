# promtool test rules manifests/prometheus/rules.test.yaml
#
# Each cluster has one problem, or none. The first test lists all alerts that fire: one for each problem, although two
# controllers, "one" and "two", report it. Only a problem that has grown worse has a second one. Any other alert fails
# the test.
rule_files: [rules.yaml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      # A healthy cluster.
      - {series: 'lodestone_cluster_phase{namespace="a",cluster="good",phase="Running"}', values: "1x200"}
      - {series: 'lodestone_cluster_members{namespace="a",cluster="good"}', values: "3x200"}
      - {series: 'lodestone_cluster_members_ready{namespace="a",cluster="good"}', values: "3x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="good",type="Health",verdict="Healthy"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="good",type="Consistency",verdict="Consistent"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="good",type="Checkup",verdict="Healthy"}', values: "1x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="good",code="KeyHot"}', values: "1x200"}
      - {series: 'lodestone_member_db_size_bytes{namespace="a",cluster="good",member="good-0"}', values: "60x200"}
      - {series: 'lodestone_member_quota_bytes{namespace="a",cluster="good",member="good-0"}', values: "100x200"}
      - {series: 'lodestone_cluster_change_stopped{namespace="a",cluster="good"}', values: "0x200"}
      - {series: 'lodestone_backup_failures{namespace="a",cluster="good"}', values: "1x200"}
      - {series: 'lodestone_backup_recoverable_to_timestamp_seconds{namespace="a",cluster="good"}', values: "0x200"}
      - {series: 'lodestone_backup_drill_failed{namespace="a",cluster="good"}', values: "0x200"}
      - {series: 'lodestone_member_certificate_not_after_timestamp_seconds{namespace="a",cluster="good",member="good-0"}', values: "5000000x200"}
      # No quorum. The inspections of such a cluster give no result.
      - {series: 'lodestone_cluster_phase{instance="one",namespace="a",cluster="lost",phase="QuorumLost"}', values: "1x200"}
      - {series: 'lodestone_cluster_phase{instance="two",namespace="a",cluster="lost",phase="QuorumLost"}', values: "1x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="lost",code="ClusterQuorumLost"}', values: "3x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="lost",inspection="lost-health",code="QuorumLost"}', values: "3x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="lost",inspection="lost-health",code="ReadsTimeOut"}', values: "3x200"}
      - {series: 'lodestone_cluster_members{namespace="a",cluster="lost"}', values: "3x200"}
      - {series: 'lodestone_cluster_members_ready{namespace="a",cluster="lost"}', values: "0x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="lost",type="Consistency",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="lost",type="Checkup",verdict="Unknown"}', values: "1x200"}
      # One of three members is down, and cannot be compared.
      - {series: 'lodestone_cluster_phase{instance="one",namespace="a",cluster="weak",phase="Degraded"}', values: "1x200"}
      - {series: 'lodestone_cluster_phase{instance="two",namespace="a",cluster="weak",phase="Degraded"}', values: "1x200"}
      - {series: 'lodestone_cluster_members{instance="one",namespace="a",cluster="weak"}', values: "3x200"}
      - {series: 'lodestone_cluster_members{instance="two",namespace="a",cluster="weak"}', values: "3x200"}
      - {series: 'lodestone_cluster_members_ready{instance="one",namespace="a",cluster="weak"}', values: "2x200"}
      - {series: 'lodestone_cluster_members_ready{instance="two",namespace="a",cluster="weak"}', values: "2x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="weak",inspection="weak-health",code="QuorumAtRisk"}', values: "2x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="weak",code="ClusterDegraded"}', values: "2x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="weak",type="Consistency",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="weak",type="Checkup",verdict="Unknown"}', values: "1x200"}
      # Two of five members are down.
      - {series: 'lodestone_cluster_phase{namespace="a",cluster="risk",phase="Degraded"}', values: "1x200"}
      - {series: 'lodestone_cluster_members{namespace="a",cluster="risk"}', values: "5x200"}
      - {series: 'lodestone_cluster_members_ready{namespace="a",cluster="risk"}', values: "3x200"}
      - {series: 'lodestone_finding{instance="one",namespace="a",cluster="risk",inspection="risk-health",code="QuorumAtRisk"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="risk",code="QuorumAtRisk"}', values: "3x200"}
      - {series: 'lodestone_finding{instance="two",namespace="a",cluster="risk",inspection="risk-health",code="QuorumAtRisk"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="risk",code="QuorumAtRisk"}', values: "3x200"}
      # No member of an Imported cluster answers.
      - {series: 'lodestone_cluster_phase{namespace="a",cluster="dead",phase="Unknown"}', values: "1x200"}
      - {series: 'lodestone_finding{instance="one",namespace="a",cluster="dead",inspection="dead-health",code="ClusterUnreachable"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="dead",code="ClusterUnreachable"}', values: "3x200"}
      - {series: 'lodestone_finding{instance="two",namespace="a",cluster="dead",inspection="dead-health",code="ClusterUnreachable"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="dead",code="ClusterUnreachable"}', values: "3x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="dead",type="Health",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="dead",type="Consistency",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="dead",type="Checkup",verdict="Unknown"}', values: "1x200"}
      # An Imported cluster has the alarm NOSPACE. All members serve reads.
      - {series: 'lodestone_cluster_phase{namespace="a",cluster="full",phase="Degraded"}', values: "1x200"}
      - {series: 'lodestone_cluster_members{namespace="a",cluster="full"}', values: "3x200"}
      - {series: 'lodestone_cluster_members_ready{namespace="a",cluster="full"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="full",code="AlarmNoSpace"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="full",code="AlarmNoSpace"}', values: "3x200"}
      # A cluster could not be created.
      - {series: 'lodestone_cluster_phase{namespace="a",cluster="failed",phase="Failed"}', values: "1x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="failed",code="ClusterFailed"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="failed",code="ClusterFailed"}', values: "3x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="failed",inspection="failed-health",code="ClusterUnreachable"}', values: "3x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="failed",code="ClusterUnreachable"}', values: "3x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="failed",type="Health",verdict="Unknown"}', values: "1x200"}
      # Members hold different data. The other cluster only has an endpoint of a third one.
      - {series: 'lodestone_inspection_verdict{instance="one",namespace="a",cluster="diverged",type="Consistency",verdict="Diverged"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{instance="two",namespace="a",cluster="diverged",type="Consistency",verdict="Diverged"}', values: "1x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="diverged",code="HashesDiffer"}', values: "3x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="diverged",inspection="diverged-consistency",code="DifferentClusters"}', values: "3x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="diverged",code="DifferentClusters"}', values: "3x200"}
      - {series: 'lodestone_finding{instance="one",namespace="a",cluster="mixed",inspection="mixed-health",code="DifferentClusters"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="mixed",code="DifferentClusters"}', values: "3x200"}
      - {series: 'lodestone_finding{instance="two",namespace="a",cluster="mixed",inspection="mixed-health",code="DifferentClusters"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="mixed",code="DifferentClusters"}', values: "3x200"}
      # Inspections without a result. One controller still knows the state of "known".
      - {series: 'lodestone_inspection_verdict{instance="one",namespace="a",cluster="unknown",type="Consistency",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{instance="two",namespace="a",cluster="unknown",type="Consistency",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{instance="one",namespace="a",cluster="unjudged",type="Checkup",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{instance="two",namespace="a",cluster="unjudged",type="Checkup",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{namespace="a",cluster="frozen",type="Checkup",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="frozen",inspection="frozen-health",code="FrozenByMigration"}', values: "2x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="frozen",planned="true",code="FrozenByMigration"}', values: "2x200"}
      - {series: 'lodestone_inspection_verdict{instance="one",namespace="a",cluster="known",type="Health",verdict="Healthy"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{instance="two",namespace="a",cluster="known",type="Health",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{instance="one",namespace="a",cluster="known",type="Checkup",verdict="Healthy"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{instance="two",namespace="a",cluster="known",type="Checkup",verdict="Unknown"}', values: "1x200"}
      # Quotas, changes and certificates.
      - {series: 'lodestone_member_db_size_bytes{instance="one",namespace="a",cluster="large",member="large-0"}', values: "75x200"}
      - {series: 'lodestone_member_db_size_bytes{instance="two",namespace="a",cluster="large",member="large-0"}', values: "75x200"}
      - {series: 'lodestone_member_quota_bytes{instance="one",namespace="a",cluster="large",member="large-0"}', values: "100x200"}
      - {series: 'lodestone_member_quota_bytes{instance="two",namespace="a",cluster="large",member="large-0"}', values: "100x200"}
      - {series: 'lodestone_member_db_size_bytes{instance="one",namespace="a",cluster="huge",member="huge-0"}', values: "90x200"}
      - {series: 'lodestone_member_db_size_bytes{instance="two",namespace="a",cluster="huge",member="huge-0"}', values: "90x200"}
      - {series: 'lodestone_member_quota_bytes{instance="one",namespace="a",cluster="huge",member="huge-0"}', values: "100x200"}
      - {series: 'lodestone_member_quota_bytes{instance="two",namespace="a",cluster="huge",member="huge-0"}', values: "100x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="huge",code="QuotaNearlyUsed"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="imported",code="QuotaNearlyUsed"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="imported",code="QuotaNearlyUsed"}', values: "3x200"}
      - {series: 'lodestone_cluster_change_stopped{instance="one",namespace="a",cluster="stopped"}', values: "1x200"}
      - {series: 'lodestone_cluster_change_stopped{instance="two",namespace="a",cluster="stopped"}', values: "1x200"}
      - {series: 'lodestone_member_certificate_not_after_timestamp_seconds{instance="one",namespace="a",cluster="expiring",member="expiring-0"}', values: "500000x200"}
      - {series: 'lodestone_member_certificate_not_after_timestamp_seconds{instance="two",namespace="a",cluster="expiring",member="expiring-0"}', values: "500000x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="expiring",inspection="expiring-checkup",code="CertificateExpires"}', values: "3x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="expiring",code="CertificateExpires"}', values: "3x200"}
      - {series: 'lodestone_member_certificate_not_after_timestamp_seconds{namespace="a",cluster="daily",member="daily-0"}', values: "50000x200"}
      - {series: 'lodestone_finding{instance="one",namespace="a",cluster="client",inspection="client-checkup",code="CertificateExpires"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="client",code="CertificateExpires"}', values: "3x200"}
      - {series: 'lodestone_finding{instance="two",namespace="a",cluster="client",inspection="client-checkup",code="CertificateExpires"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="client",code="CertificateExpires"}', values: "3x200"}
      # Backups: a weekly one that is not due, one without a policy, a missing one, failed ones, and none at all.
      - {series: 'lodestone_backup_recoverable_to_timestamp_seconds{namespace="a",cluster="weekly"}', values: "-100000x200"}
      - {series: 'lodestone_backup_recoverable_to_timestamp_seconds{namespace="a",cluster="manual"}', values: "-100000x200"}
      - {series: 'lodestone_backup_recoverable_to_timestamp_seconds{instance="one",namespace="a",cluster="late"}', values: "-100000x200"}
      - {series: 'lodestone_backup_recoverable_to_timestamp_seconds{instance="two",namespace="a",cluster="late"}', values: "-100000x200"}
      - {series: 'lodestone_backup_recoverable_to_timestamp_seconds{namespace="a",cluster="failing"}', values: "-100000x200"}
      - {series: 'lodestone_finding{instance="one",namespace="a",cluster="late",inspection="",code="BackupOverdue"}', values: "2x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="late",code="BackupOverdue"}', values: "2x200"}
      - {series: 'lodestone_finding{instance="two",namespace="a",cluster="late",inspection="",code="BackupOverdue"}', values: "2x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="late",code="BackupOverdue"}', values: "2x200"}
      - {series: 'lodestone_finding{instance="one",namespace="a",cluster="failing",inspection="",code="BackupFailing"}', values: "2x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="failing",code="BackupFailing"}', values: "2x200"}
      - {series: 'lodestone_finding{instance="two",namespace="a",cluster="failing",inspection="",code="BackupFailing"}', values: "2x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="failing",code="BackupFailing"}', values: "2x200"}
      - {series: 'lodestone_backup_failures{instance="one",namespace="a",cluster="failing"}', values: "2x200"}
      - {series: 'lodestone_backup_failures{instance="two",namespace="a",cluster="failing"}', values: "2x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="never",inspection="",code="BackupOverdue"}', values: "2x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="never",inspection="",code="BackupFailing"}', values: "2x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="never",code="BackupFailing"}', values: "2x200"}
      # The change log is recent, so the missing backup is only a warning.
      - {series: 'lodestone_finding{namespace="a",cluster="logged",inspection="",code="BackupOverdue"}', values: "2x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="logged",code="BackupOverdue"}', values: "2x200"}
      - {series: 'lodestone_backup_recoverable_to_timestamp_seconds{namespace="a",cluster="logged"}', values: "0x200"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="damaged",code="BackupLost"}', values: "3x200"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="damaged",code="BackupLost"}', values: "3x200"}
      - {series: 'lodestone_backup_drill_failed{instance="one",namespace="a",cluster="undrilled"}', values: "1x200"}
      - {series: 'lodestone_backup_drill_failed{instance="two",namespace="a",cluster="undrilled"}', values: "1x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="undrilled",code="DrillFailed"}', values: "3x200"}
      # Migrations.
      - {series: 'lodestone_migration_phase{namespace="a",migration="stuck",phase="CutOver"}', values: "1x200"}
      - {series: 'lodestone_migration_source_frozen{instance="one",namespace="a",migration="stuck"}', values: "1x200"}
      - {series: 'lodestone_migration_source_frozen{instance="two",namespace="a",migration="stuck"}', values: "1x200"}
      - {series: 'lodestone_migration_equal{namespace="a",migration="stuck"}', values: "1x200"}
      - {series: 'lodestone_migration_phase{namespace="a",migration="done",phase="Completed"}', values: "1x200"}
      - {series: 'lodestone_migration_source_frozen{namespace="a",migration="done"}', values: "1x200"}
      - {series: 'lodestone_migration_equal{namespace="a",migration="done"}', values: "1x200"}
      - {series: 'lodestone_migration_phase{namespace="a",migration="accepted",phase="Completed"}', values: "1x200"}
      - {series: 'lodestone_migration_source_frozen{namespace="a",migration="accepted"}', values: "1x200"}
      - {series: 'lodestone_migration_equal{namespace="a",migration="accepted"}', values: "0x200"}
      - {series: 'lodestone_migration_phase{namespace="a",migration="different",phase="Ready"}', values: "1x200"}
      - {series: 'lodestone_migration_source_frozen{namespace="a",migration="different"}', values: "0x200"}
      - {series: 'lodestone_migration_equal{instance="one",namespace="a",migration="different"}', values: "0x200"}
      - {series: 'lodestone_migration_equal{instance="two",namespace="a",migration="different"}', values: "0x200"}
      - {series: 'lodestone_migration_phase{namespace="a",migration="cancelled",phase="Cancelled"}', values: "1x200"}
      - {series: 'lodestone_migration_source_frozen{namespace="a",migration="cancelled"}', values: "0x200"}
      - {series: 'lodestone_migration_equal{namespace="a",migration="cancelled"}', values: "0x200"}
      - {series: 'lodestone_migration_phase{namespace="a",migration="equal",phase="Ready"}', values: "1x200"}
      - {series: 'lodestone_migration_source_frozen{namespace="a",migration="equal"}', values: "0x200"}
      - {series: 'lodestone_migration_equal{namespace="a",migration="equal"}', values: "1x200"}
      # The controller itself.
      - {series: 'lodestone_notifier_failures{instance="one",notifier="silent"}', values: "3x200"}
      - {series: 'lodestone_notifier_failures{instance="two",notifier="silent"}', values: "3x200"}
      - {series: 'lodestone_notifier_failures{notifier="good"}', values: "1x200"}
      - {series: 'lodestone_orphan_members{instance="one",process="running"}', values: "1x200"}
      - {series: 'lodestone_orphan_members{instance="two",process="running"}', values: "1x200"}
      - {series: 'lodestone_orphan_members{process="none"}', values: "3x200"}
      - {series: 'lodestone_leader{instance="one"}', values: "1x200"}
      - {series: 'lodestone_leader{instance="two"}', values: "0x200"}
      - {series: 'up{job="lodestone",instance="one"}', values: "1x200"}
    promql_expr_test:
      - expr: count by (alertname, cluster, migration, notifier) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="EtcdQuorumLost",cluster="lost"}', value: 1}
          - {labels: '{alertname="EtcdMemberDown",cluster="weak"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",cluster="risk"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",cluster="dead"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",cluster="full"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",cluster="failed"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",cluster="mixed"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",cluster="client"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",cluster="damaged"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",cluster="imported"}', value: 1}
          - {labels: '{alertname="EtcdMembersDiverged",cluster="diverged"}', value: 1}
          - {labels: '{alertname="EtcdStateUnknown",cluster="unknown"}', value: 1}
          - {labels: '{alertname="EtcdCheckupUnknown",cluster="unjudged"}', value: 1}
          - {labels: '{alertname="EtcdQuotaNearlyUsed",cluster="large"}', value: 1}
          - {labels: '{alertname="EtcdQuotaNearlyUsed",cluster="huge"}', value: 1}
          - {labels: '{alertname="EtcdQuotaAlmostFull",cluster="huge"}', value: 1}
          - {labels: '{alertname="EtcdChangeStopped",cluster="stopped"}', value: 1}
          - {labels: '{alertname="EtcdCertificateExpires",cluster="expiring"}', value: 1}
          - {labels: '{alertname="EtcdBackupOld",cluster="late"}', value: 1}
          - {labels: '{alertname="EtcdBackupOld",cluster="failing"}', value: 1}
          - {labels: '{alertname="EtcdBackupOld",cluster="never"}', value: 1}
          - {labels: '{alertname="EtcdWarningFinding",cluster="logged"}', value: 1}
          - {labels: '{alertname="EtcdBackupsFail",cluster="failing"}', value: 1}
          - {labels: '{alertname="EtcdTrialRestoreFailed",cluster="undrilled"}', value: 1}
          - {labels: '{alertname="EtcdSourceFrozen",migration="stuck"}', value: 1}
          - {labels: '{alertname="EtcdMigrationDiffers",migration="different"}', value: 1}
          - {labels: '{alertname="EtcdMembersWithoutRecord"}', value: 1}
          - {labels: '{alertname="LodestoneNotifierFails",notifier="silent"}', value: 1}
      # A rolling restart takes less than ten minutes and raises no alert.
      - expr: ALERTS{alertname="EtcdMemberDown", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      # An upgrade of an hour raises no alert.
      - expr: ALERTS{alertname="EtcdCheckupUnknown", alertstate="firing"}
        eval_time: 70m
        exp_samples: []
      # Clusters that reject writes do not wait.
      - expr: count by (cluster) (ALERTS{alertname=~"EtcdCriticalFinding|EtcdQuorumLost", alertstate="firing", cluster=~"dead|full|lost"})
        eval_time: 2m
        exp_samples:
          - {labels: '{cluster="dead"}', value: 1}
          - {labels: '{cluster="full"}', value: 1}
          - {labels: '{cluster="lost"}', value: 1}

  # Gateways: one that is down, one whose cluster is stopped, a flood, and rules that reject or only observe.
  - interval: 30s
    input_series:
      - {series: 'up{job="lodestone"}', values: "1x200"}
      - {series: 'lodestone_cluster_phase{namespace="a",cluster="b",phase="Running"}', values: "1x200"}
      - {series: 'lodestone_cluster_phase{namespace="a",cluster="asleep",phase="Hibernated"}', values: "1x200"}
      - {series: 'lodestone_gateway_instances_ready{namespace="a",cluster="b",gateway="down"}', values: "0x200"}
      - {series: 'lodestone_gateway_instances_ready{namespace="a",cluster="b",gateway="up"}', values: "1x200"}
      - {series: 'lodestone_gateway_instances_ready{namespace="a",cluster="asleep",gateway="idle"}', values: "0x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="b",code="ClientBytesGrew"}', values: "2x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="b",code="ClientBytesGrew"}', values: "2x200"}
      - {series: 'lodestone_finding{namespace="a",cluster="b",code="ClientRequestsGrew"}', values: "2x200"}
      - {series: 'lodestone_problem{namespace="a",cluster="b",code="ClientRequestsGrew"}', values: "2x200"}
      - {series: 'lodestone_gateway_rule_rejected_total{namespace="a",gateway="up",replica="0",policy="p",rule="r",mode="Enforce"}', values: "0+5x200"}
      - {series: 'lodestone_gateway_rule_rejected_total{namespace="a",gateway="up",replica="0",policy="p",rule="old",mode="Enforce"}', values: "7x200"}
      - {series: 'lodestone_gateway_rule_rejected_total{namespace="a",gateway="up",replica="0",policy="q",rule="r",mode="Observe"}', values: "0+5x200"}
    promql_expr_test:
      - expr: count by (alertname, gateway) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="EtcdClientFloods"}', value: 1}
          - {labels: '{alertname="EtcdGatewayDown",gateway="down"}', value: 1}
          - {labels: '{alertname="EtcdGatewayRejects",gateway="up"}', value: 1}

  # Every problem of the report has one alert, also one that the rules do not name.
  - interval: 30s
    input_series:
      - {series: 'up{job="lodestone"}', values: "1x60"}
      - {series: 'lodestone_problem{instance="one",namespace="a",cluster="b",code="LogBehind"}', values: "2x60"}
      - {series: 'lodestone_problem{instance="two",namespace="a",cluster="b",code="LogBehind"}', values: "2x60"}
      - {series: 'lodestone_problem{namespace="a",cluster="b",code="FleetRolloutStopped"}', values: "2x60"}
      - {series: 'lodestone_problem{namespace="a",cluster="b",code="MigrationProblem",migration="stalled"}', values: "2x60"}
      - {series: 'lodestone_problem{namespace="a",cluster="b",code="MigrationProblem",migration="slow"}', values: "2x60"}
      - {series: 'lodestone_migration_lag_seconds{namespace="a",migration="slow"}', values: "400x60"}
      - {series: 'lodestone_migration_lag_seconds{namespace="a",migration="filling"}', values: "400x60"}
      - {series: 'lodestone_problem{code="HostSilent",host="h"}', values: "2x60"}
      - {series: 'lodestone_host_up{host="h"}', values: "0x60"}
      - {series: 'lodestone_host_up{host="good"}', values: "1x60"}
      - {series: 'lodestone_problem{code="RecordsFull"}', values: "3x60"}
      # The alert EtcdChangeStopped is only a warning, so it does not stand for a critical problem.
      - {series: 'lodestone_problem{namespace="a",cluster="b",code="ChangeFailing"}', values: "3x60"}
      - {series: 'lodestone_cluster_change_stopped{namespace="a",cluster="b"}', values: "1x60"}
    promql_expr_test:
      - expr: count by (alertname, code, migration, host) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="EtcdWarningFinding",code="LogBehind"}', value: 1}
          - {labels: '{alertname="EtcdWarningFinding",code="FleetRolloutStopped"}', value: 1}
          - {labels: '{alertname="EtcdWarningFinding",code="MigrationProblem",migration="stalled"}', value: 1}
          - {labels: '{alertname="EtcdMigrationLags",migration="slow"}', value: 1}
          - {labels: '{alertname="EtcdHostDown",host="h"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",code="RecordsFull"}', value: 1}
          - {labels: '{alertname="EtcdCriticalFinding",code="ChangeFailing"}', value: 1}
          - {labels: '{alertname="EtcdChangeStopped"}', value: 1}
    alert_rule_test:
      - alertname: EtcdCriticalFinding
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, code: RecordsFull}
            exp_annotations:
              summary: "The controller: The etcd with the records has reached its quota, and stores nothing. (RecordsFull)"
              remedy: Run `lodestone report`, which shows the details and the remedy.
              runbook_url: "docs/troubleshooting.md#recordsfull"
          - exp_labels: {severity: critical, namespace: a, cluster: b, code: ChangeFailing}
            exp_annotations:
              summary: "a/b: A change of the members fails again and again. (ChangeFailing)"
              remedy: Run `lodestone report -n a`, which shows the details and the remedy.
              runbook_url: "docs/troubleshooting.md#changefailing"

  # No controller leads, so no state is known: that has one alert.
  - interval: 30s
    input_series:
      - {series: 'up{job="lodestone",instance="one"}', values: "0x200"}
      - {series: 'up{job="lodestone",instance="two"}', values: "1x200"}
      - {series: 'lodestone_leader{job="lodestone",instance="two"}', values: "0x200"}
      - {series: 'lodestone_leader{job="lodestone",instance="three"}', values: "0x200"}
      - {series: 'lodestone_problem{job="lodestone",namespace="a",cluster="b",code="StatusStale"}', values: "2x200"}
      - {series: 'lodestone_store_age_seconds{job="lodestone",instance="two"}', values: "90x200"}
      - {series: 'lodestone_store_age_seconds{job="lodestone",instance="three"}', values: "4x200"}
      - {series: 'lodestone_inspection_verdict{job="lodestone",namespace="a",cluster="b",type="Health",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{job="lodestone",namespace="a",cluster="b",type="Checkup",verdict="Unknown"}', values: "1x200"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="LodestoneDown",instance="one"}', value: 1}
          - {labels: '{alertname="LodestoneRecordsOld",instance="two"}', value: 1}
          - {labels: '{alertname="LodestoneWithoutLeader"}', value: 1}

  # A controller is behind, so its results are old: that has one alert. The clusters of another one keep theirs.
  - interval: 30s
    input_series:
      - {series: 'up{job="lodestone"}', values: "1x200"}
      - {series: 'lodestone_problem{job="lodestone",code="ControllerBehind"}', values: "2x200"}
      - {series: 'lodestone_inspection_verdict{job="lodestone",namespace="a",cluster="b",type="Health",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{job="lodestone",namespace="a",cluster="b",type="Checkup",verdict="Unknown"}', values: "1x200"}
      - {series: 'lodestone_inspection_verdict{job="other",namespace="a",cluster="c",type="Health",verdict="Unknown"}', values: "1x200"}
    promql_expr_test:
      - expr: count by (cluster, code) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{code="ControllerBehind"}', value: 1}
          - {labels: '{cluster="c"}', value: 1}

  # A restart of the controller, from minute 10 to 13, ends no alert; the end of the problem does.
  - interval: 30s
    input_series:
      - {series: 'up{job="lodestone"}', values: "1x19 0x5 1x60"}
      - {series: 'lodestone_cluster_phase{namespace="a",cluster="lost",phase="QuorumLost"}', values: "1x19 stale _x5 1x20 stale"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="EtcdQuorumLost"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m30s
        exp_samples:
          - {labels: '{alertname="EtcdQuorumLost"}', value: 1}
      - expr: ALERTS
        eval_time: 35m
        exp_samples: []
