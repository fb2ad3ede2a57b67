# Alerts on the metrics of Lodestone, for Prometheus 2.42 and later; rules.test.yaml tests them.
#
# Every controller serves the series of the whole fleet. `max without (instance, pod)` joins them, so that each problem
# has one alert. If your scrape adds other labels that differ between controllers, add them there. If it adds the label
# `namespace`, as in Kubernetes, set `honor_labels: true`. `keep_firing_for` keeps alerts while a controller restarts.
#
# `runbook_url` is a page of the manual. Replace "docs/" with the address of your copy to make it a link.
groups:
  - name: lodestone
    rules:
      - alert: LodestoneDown
        expr: up{job="lodestone"} == 0 or absent(up{job="lodestone"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The controller {{ with $labels.instance }}{{ . }} {{ end }}does not answer. Members keep serving, but unless another controller leads, nothing is inspected, repaired or backed up."
          remedy: "Run `systemctl status lodestone` and read its log."
          runbook_url: "docs/troubleshooting.md#controllermissing"

      - alert: LodestoneWithoutLeader
        expr: max without (instance, pod) (lodestone_leader) == 0
        for: 2m
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: No controller runs the loops. Members keep serving, but nothing is inspected, repaired or backed up.
          remedy: "Check the etcd with the records, and read the logs of the controllers."
          runbook_url: "docs/troubleshooting.md#statusstale"

      - alert: LodestoneRecordsOld
        expr: lodestone_store_age_seconds > 60
        for: 5m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The controller {{ $labels.instance }} has records that are {{ $value | humanizeDuration }} old."
          remedy: "Check the connection from this machine to the etcd with the records."
          runbook_url: "docs/troubleshooting.md#controllerunfit"

      - alert: EtcdQuorumLost
        expr: max without (instance, pod) (lodestone_cluster_phase{phase="QuorumLost"}) == 1
        for: 30s
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.cluster }} has no quorum and rejects all requests."
          remedy: "Run `lodestone describe ec {{ $labels.cluster }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#clusterquorumlost"

      # The last line leaves out members whose failure EtcdCriticalFinding reports.
      - alert: EtcdMemberDown
        expr: |
          max without (instance, pod) (lodestone_cluster_members_ready < lodestone_cluster_members)
            and on (namespace, cluster) lodestone_cluster_phase{phase="Degraded"}
            unless on (namespace, cluster) lodestone_accepted_finding{code="ClusterDegraded"}
            unless on (namespace, cluster) lodestone_finding{code=~"AccessRefused|QuorumAtRisk"} == 3
        for: 10m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.cluster }}: only {{ $value }} voting members serve."
          remedy: "Run `lodestone describe ec {{ $labels.cluster }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#clusterdegraded"

      - alert: EtcdMembersDiverged
        expr: max without (instance, pod) (lodestone_inspection_verdict{verdict="Diverged"}) == 1
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Members of {{ $labels.namespace }}/{{ $labels.cluster }} hold different data."
          remedy: "Run `lodestone describe ec {{ $labels.cluster }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#hashesdiffer"

      # A state is known if one controller knows it. The other lines leave out what another alert explains: members that
      # are down, clusters that do not answer, a fleet without a leader, and a controller that is behind.
      - alert: EtcdStateUnknown
        expr: |
          max without (instance, pod) (lodestone_inspection_verdict{verdict="Unknown",type!="Checkup"}) == 1
            unless on (namespace, cluster, type) lodestone_inspection_verdict{verdict!="Unknown"}
            unless on (namespace, cluster) lodestone_cluster_phase{phase=~"Degraded|Failed|QuorumLost|Restoring"}
            unless on (namespace, cluster)
              lodestone_finding{code=~"AccessRefused|ClusterUnreachable|DifferentClusters|QuorumLost|ReadsTimeOut"} == 3
            unless on (job) max without (instance, pod) (lodestone_leader) == 0
            unless on (job) lodestone_problem{code="ControllerBehind"}
        for: 15m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.type }} inspection of {{ $labels.namespace }}/{{ $labels.cluster }} gives no result."
          remedy: "Run `lodestone describe ec {{ $labels.cluster }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#notobserved"

      # Most checks rest for up to an hour while the controller changes members. The conditions are those of
      # EtcdStateUnknown.
      - alert: EtcdCheckupUnknown
        expr: |
          max without (instance, pod) (lodestone_inspection_verdict{verdict="Unknown",type="Checkup"}) == 1
            unless on (namespace, cluster, type) lodestone_inspection_verdict{verdict!="Unknown"}
            unless on (namespace, cluster) lodestone_cluster_phase{phase=~"Degraded|Failed|QuorumLost|Restoring"}
            unless on (namespace, cluster)
              lodestone_finding{code=~"AccessRefused|ClusterUnreachable|DifferentClusters|QuorumLost|ReadsTimeOut"} == 3
            unless on (namespace, cluster) lodestone_finding{code="FrozenByMigration"}
            unless on (job) max without (instance, pod) (lodestone_leader) == 0
            unless on (job) lodestone_problem{code="ControllerBehind"}
        for: 75m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The checkup of {{ $labels.namespace }}/{{ $labels.cluster }} cannot judge all that it checks."
          remedy: "Run `lodestone inspect {{ $labels.cluster }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/reference.md#metricsunavailable"

      - alert: EtcdQuotaNearlyUsed
        expr: |
          max without (instance, pod) (lodestone_member_db_size_bytes / lodestone_member_quota_bytes) > 0.7
            unless on (namespace, cluster) lodestone_accepted_finding{code="QuotaNearlyUsed"}
        for: 10m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} uses {{ $value | humanizePercentage }} of its quota."
          remedy: "Run `lodestone compact {{ $labels.cluster }} -n {{ $labels.namespace }}` and `lodestone defrag {{ $labels.cluster }} -n {{ $labels.namespace }}`, or raise the quota."
          runbook_url: "docs/troubleshooting.md#quotanearlyused"

      - alert: EtcdQuotaAlmostFull
        expr: |
          max without (instance, pod) (lodestone_member_db_size_bytes / lodestone_member_quota_bytes) > 0.85
            unless on (namespace, cluster) lodestone_accepted_finding{code="QuotaNearlyUsed"}
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.member }} uses {{ $value | humanizePercentage }} of its quota; at 100 % the cluster rejects all writes."
          remedy: "Run `lodestone report --cluster {{ $labels.cluster }} -n {{ $labels.namespace }}`, which shows how to free space or raise the quota."
          runbook_url: "docs/troubleshooting.md#quotanearlyused"

      - alert: EtcdChangeStopped
        expr: |
          max without (instance, pod) (lodestone_cluster_change_stopped) == 1
            unless on (namespace, cluster) lodestone_accepted_finding{code=~"ChangeFailing|WorkStopped"}
        for: 5m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.cluster }} cannot follow its spec."
          remedy: "Run `lodestone describe ec {{ $labels.cluster }} -n {{ $labels.namespace }}` and read the condition Progressing."
          runbook_url: "docs/troubleshooting.md#changefailing"

      - alert: EtcdBackupsFail
        expr: |
          max without (instance, pod) (lodestone_backup_failures) >= 2
            unless on (namespace, cluster) lodestone_accepted_finding{code="BackupFailing"}
        for: 5m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last {{ $value }} backups of {{ $labels.namespace }}/{{ $labels.cluster }} failed."
          remedy: "Run `lodestone get eb -n {{ $labels.namespace }}` and fix the error."
          runbook_url: "docs/troubleshooting.md#backupfailing"

      # The findings know the schedule: between two weekly backups, an old one is no problem. While failed backups are
      # retried, none is overdue.
      - alert: EtcdBackupOld
        expr: |
          max without (instance, pod, inspection, code) (lodestone_finding{code=~"BackupFailing|BackupOverdue"})
            unless on (namespace, cluster) time() - lodestone_backup_recoverable_to_timestamp_seconds <= 26 * 3600
        for: 1h
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Scheduled backups of {{ $labels.namespace }}/{{ $labels.cluster }} are missing, and no state of the last 26 hours can be restored."
          remedy: "Run `lodestone backup {{ $labels.cluster }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#backupoverdue"

      - alert: EtcdTrialRestoreFailed
        expr: |
          max without (instance, pod) (lodestone_backup_drill_failed) == 1
            unless on (namespace, cluster) lodestone_accepted_finding{code="DrillFailed"}
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The last trial restore of {{ $labels.namespace }}/{{ $labels.cluster }} failed; its backups cannot be relied on."
          remedy: "Run `lodestone report -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#drillfailed"

      # After the cut-over, the source stays frozen on purpose.
      - alert: EtcdSourceFrozen
        expr: |
          max without (instance, pod) (lodestone_migration_source_frozen) == 1
            unless on (namespace, migration) lodestone_migration_phase{phase="Completed"}
        for: 2m
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The migration {{ $labels.namespace }}/{{ $labels.migration }} stops the writes of its source."
          remedy: "Run `lodestone migrate cancel {{ $labels.migration }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#frozenbymigration"

      # A difference that delays a cut-over is looked for again after 10 minutes. A completed migration can have only
      # differences that a person accepted.
      - alert: EtcdMigrationDiffers
        expr: |
          max without (instance, pod) (lodestone_migration_equal) == 0
            unless on (namespace, migration) lodestone_migration_phase{phase=~"Cancelled|Completed|Failed|RolledBack"}
        for: 15m
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Source and destination of the migration {{ $labels.namespace }}/{{ $labels.migration }} hold different data."
          remedy: "Run `lodestone describe em {{ $labels.migration }} -n {{ $labels.namespace }}` and read the condition Proven."
          runbook_url: "docs/troubleshooting.md#migrationproblem"

      - alert: EtcdMembersWithoutRecord
        expr: max without (instance, pod) (lodestone_orphan_members{process="running"}) > 0
        for: 10m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members run without a record; nothing inspects, restarts or backs them up."
          remedy: "Run `lodestone report`."
          runbook_url: "docs/troubleshooting.md#orphanmembers"

      # The finding knows the lifetime: a certificate that is valid for a day and renewed in time is no problem.
      - alert: EtcdCertificateExpires
        expr: |
          max without (instance, pod) (lodestone_member_certificate_not_after_timestamp_seconds) - time() < 7 * 86400
            and on (namespace, cluster) lodestone_finding{code="CertificateExpires"} == 3
        for: 10m
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A certificate of {{ $labels.member }} expires in {{ $value | humanizeDuration }}; clients and members then cannot connect."
          remedy: "Run `lodestone inspect {{ $labels.cluster }} certificates -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#certificateexpires"

      # Clients that know only the gateway have no cluster then. While the cluster itself is down, it has the alert.
      - alert: EtcdGatewayDown
        expr: |
          max without (instance, pod) (lodestone_gateway_instances_ready) == 0
            and on (namespace, cluster) lodestone_cluster_phase{phase=~"Degraded|Running"}
            unless on (namespace, cluster) lodestone_accepted_finding{code="GatewayDown"}
        for: 2m
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No instance of the gateway {{ $labels.namespace }}/{{ $labels.gateway }} is known to serve."
          remedy: "Run `lodestone describe eg {{ $labels.gateway }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/troubleshooting.md#gatewaydown"

      - alert: EtcdClientFloods
        expr: max without (instance, pod, inspection, code) (lodestone_finding{code=~"ClientBytesGrew|ClientRequestsGrew"})
        for: 10m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A client of {{ $labels.namespace }}/{{ $labels.cluster }} causes much more traffic than usual."
          remedy: "Run `lodestone top {{ $labels.cluster }} -n {{ $labels.namespace }}`."
          runbook_url: "docs/reference.md#clientrequestsgrew"

      # Controller and instance have the same counters, and Prometheus may scrape both.
      - alert: EtcdGatewayRejects
        expr: |
          sum by (namespace, gateway, policy, rule) (
            max without (instance, pod, job) (rate(lodestone_gateway_rule_rejected_total{mode="Enforce"}[5m]))
          ) > 0
        for: 15m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The rule {{ $labels.rule }} of {{ $labels.namespace }}/{{ $labels.policy }} rejects {{ $value | humanize }} requests a second."
          remedy: "Run `lodestone describe etp {{ $labels.policy }} -n {{ $labels.namespace }}` to see the clients."
          runbook_url: "docs/traffic.md"

      - alert: EtcdHostDown
        expr: max without (instance, pod) (lodestone_host_up) == 0
        for: 5m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The host {{ $labels.host }} does not answer; its members are not restarted or repaired."
          remedy: "Run `lodestone describe eh {{ $labels.host }}`."
          runbook_url: "docs/troubleshooting.md#hostsilent"

      # A destination that is still being filled is behind on purpose.
      - alert: EtcdMigrationLags
        expr: |
          max without (instance, pod) (lodestone_migration_lag_seconds) > 300
            and on (namespace, migration) lodestone_problem{code="MigrationProblem"}
        for: 5m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The destination of the migration {{ $labels.namespace }}/{{ $labels.migration }} is {{ $value | humanizeDuration }} behind its source."
          remedy: "Run `lodestone describe em {{ $labels.migration }} -n {{ $labels.namespace }}` and read the condition Synced."
          runbook_url: "docs/troubleshooting.md#migrationproblem"

      - alert: LodestoneNotifierFails
        expr: max without (instance, pod) (lodestone_notifier_failures) > 2
        for: 10m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The notifier {{ $labels.notifier }} cannot deliver its messages."
          remedy: "Run `lodestone notifier test {{ $labels.notifier }}`."
          runbook_url: "docs/monitoring.md"

      # The problems of the report that no alert above reports. The controller has already left out the consequences of
      # other problems; `planned` marks the warnings that requested work causes. A problem is left out only while its own
      # alert is pending or fires, and a critical one only for a critical alert. So keep this rule after those alerts.
      - record: lodestone:other_problem
        expr: |
          max without (instance, pod) (
            lodestone_problem{planned=""} > 1
            unless (lodestone_problem{code=~"ClusterQuorumLost|ClusterUnreachable|QuorumLost|ReadsTimeOut"}
              and on (namespace, cluster) ALERTS{alertname="EtcdQuorumLost"})
            unless (lodestone_problem{code=~"ClusterDegraded|MemberReadFails|MemberSilent|MemberUnreachable|MemberWithoutQuorum|QuorumAtRisk"} == 2
              and on (namespace, cluster) ALERTS{alertname="EtcdMemberDown"})
            unless (lodestone_problem{code=~"DifferentClusters|HashesDiffer|KeyCountsDiffer|LeasesDiffer|RevisionOutOfBracket|RevisionsDiffer|UsersDiffer"}
              and on (namespace, cluster) ALERTS{alertname="EtcdMembersDiverged"})
            unless (lodestone_problem{code=~"InspectionStale|MembershipUncertain|NotCompared|NotObserved|StatusStale"} == 2
              and on (namespace, cluster) ALERTS{alertname="EtcdStateUnknown"})
            unless (lodestone_problem{code="MetricsUnavailable"} == 2
              and on (namespace, cluster) ALERTS{alertname="EtcdCheckupUnknown"})
            unless (lodestone_problem{code="QuotaNearlyUsed"} == 2
              and on (namespace, cluster) ALERTS{alertname="EtcdQuotaNearlyUsed"})
            unless (lodestone_problem{code="QuotaNearlyUsed"}
              and on (namespace, cluster) ALERTS{alertname="EtcdQuotaAlmostFull"})
            unless (lodestone_problem{code="ChangeFailing"} == 2
              and on (namespace, cluster) ALERTS{alertname="EtcdChangeStopped"})
            unless (lodestone_problem{code="BackupFailing"} == 2
              and on (namespace, cluster) ALERTS{alertname="EtcdBackupsFail"})
            unless (lodestone_problem{code=~"BackupFailing|BackupOverdue"}
              and on (namespace, cluster) ALERTS{alertname="EtcdBackupOld"})
            unless (lodestone_problem{code="DrillFailed"}
              and on (namespace, cluster) ALERTS{alertname="EtcdTrialRestoreFailed"})
            unless (lodestone_problem{code="CertificateExpires"}
              and on (namespace, cluster) ALERTS{alertname="EtcdCertificateExpires"})
            unless (lodestone_problem{code="GatewayDown"}
              and on (namespace, cluster) ALERTS{alertname="EtcdGatewayDown"})
            unless (lodestone_problem{code=~"ClientBytesGrew|ClientRequestsGrew"} == 2
              and on (namespace, cluster) ALERTS{alertname="EtcdClientFloods"})
            unless (lodestone_problem{code="MigrationProblem"}
              and on (namespace, migration) ALERTS{alertname=~"EtcdMigrationDiffers|EtcdSourceFrozen"})
            unless (lodestone_problem{code="MigrationProblem"} == 2
              and on (namespace, migration) ALERTS{alertname="EtcdMigrationLags"})
            unless (lodestone_problem{code="HostSilent"} == 2
              and on (host) ALERTS{alertname="EtcdHostDown"})
            unless (lodestone_problem{code="OrphanMembers"} == 2
              and on (job) ALERTS{alertname="EtcdMembersWithoutRecord"})
            unless (lodestone_problem{code=~"InspectionStale|StatusStale"}
              and on (job) ALERTS{alertname="LodestoneWithoutLeader"})
            # Members that are being restored do not serve yet, and a failed cluster has the finding ClusterFailed.
            unless (lodestone_problem{code=~"ClusterUnreachable|QuorumLost|ReadsTimeOut"}
              and on (namespace, cluster) lodestone_cluster_phase{phase=~"Failed|Restoring"})
            unless (lodestone_problem{code="ClusterDegraded"}
              and on (namespace, cluster) lodestone_problem{code=~"AccessRefused|QuorumAtRisk"} == 3)
          )

      # Such as AlarmNoSpace, AlarmCorrupt, ClusterFailed or BackupLost.
      - alert: EtcdCriticalFinding
        expr: lodestone:other_problem == 3
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.cluster }}{{ $labels.namespace }}/{{ . }}{{ else }}The controller{{ end }} has the critical finding {{ $labels.code }}{{ with or $labels.migration $labels.host }} ({{ . }}){{ end }}."
          remedy: "Run `lodestone report{{ with $labels.namespace }} -n {{ . }}{{ end }}`, which shows the details and the remedy."
          runbook_url: "docs/troubleshooting.md#{{ $labels.code | toLower }}"

      # Such as LogBehind, FleetRolloutStopped, or MigrationProblem for a standby that does not follow its source.
      - alert: EtcdWarningFinding
        expr: lodestone:other_problem == 2
        for: 10m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.cluster }}{{ $labels.namespace }}/{{ . }}{{ else }}The controller{{ end }} has the finding {{ $labels.code }}{{ with or $labels.migration $labels.host }} ({{ . }}){{ end }}."
          remedy: "Run `lodestone report{{ with $labels.namespace }} -n {{ . }}{{ end }}`, which shows the details and the remedy."
          runbook_url: "docs/reference.md#{{ $labels.code | toLower }}"
