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
          # `make reference` writes the lines with the codes.
          summary: &finding >-
            {{ with $labels.cluster }}{{ $labels.namespace }}/{{ . }}{{ else }}The controller{{ end }}
            {{- with or $labels.migration $labels.host }} ({{ . }}){{ end }}:
            {{- if eq $labels.code "AccessRefused" }} A member denies access.{{ end }}
            {{- if eq $labels.code "AddressGone" }} The settings of a member name an address that its machine does not have.{{ end }}
            {{- if eq $labels.code "AgentTooOld" }} The agent of a machine is too old for the controller: its members and gateways run, but it restores no data.{{ end }}
            {{- if eq $labels.code "AlarmCorrupt" }} etcd detected corrupt data.{{ end }}
            {{- if eq $labels.code "AlarmNoSpace" }} A database reached its quota, and the cluster rejects writes.{{ end }}
            {{- if eq $labels.code "AuditLogIncomplete" }} Lines of the audit log could not be written.{{ end }}
            {{- if eq $labels.code "BackupCopyBehind" }} Copying to a further storage fails, is more than 15 minutes behind, or was not checked for three hours.{{ end }}
            {{- if eq $labels.code "BackupCopyDamaged" }} A backup in a copy is damaged, and could not be replaced by its original.{{ end }}
            {{- if eq $labels.code "BackupDeletionRefused" }} The storage refuses to delete backups that retention or a user has deleted.{{ end }}
            {{- if eq $labels.code "BackupFailed" }} The last backup failed.{{ end }}
            {{- if eq $labels.code "BackupFailing" }} Several backups in a row failed.{{ end }}
            {{- if eq $labels.code "BackupFolderShared" }} Another cluster with the same ID uses the folder of a cluster's backups.{{ end }}
            {{- if eq $labels.code "BackupHidden" }} Another client has deleted or overwritten backups, which can be restored only until their object lock ends.{{ end }}
            {{- if eq $labels.code "BackupInDoubt" }} The newest backup is of a member whose data differed from the others.{{ end }}
            {{- if eq $labels.code "BackupKeyMissing" }} Backups cannot be read, because their Secret does not contain their key.{{ end }}
            {{- if eq $labels.code "BackupKeyNotCopied" }} No owner has confirmed a copy of the key of the backups on another machine.{{ end }}
            {{- if eq $labels.code "BackupLockEndsEarly" }} Object lock ends while retention still keeps the backups.{{ end }}
            {{- if eq $labels.code "BackupLost" }} The files of the newest backup are missing or damaged.{{ end }}
            {{- if eq $labels.code "BackupOverdue" }} A scheduled backup is overdue.{{ end }}
            {{- if eq $labels.code "BackupShrank" }} The newest backup has far fewer keys than an earlier one.{{ end }}
            {{- if eq $labels.code "BackupStorageNotShared" }} Backups are in a directory that not all controllers have.{{ end }}
            {{- if eq $labels.code "BackupsEnded" }} A cluster has backups, but no further one is scheduled.{{ end }}
            {{- if eq $labels.code "BackupsHaveFormerKey" }} The storages have backups or changes that are encrypted with another key than the current one.{{ end }}
            {{- if eq $labels.code "BackupsNotAuthenticated" }} Encrypted backups have manifests of an earlier release, which a writer to the storage can change unnoticed.{{ end }}
            {{- if eq $labels.code "BackupsNotEncrypted" }} The storages have backups or changes that can be read without a key, although `spec.backup.encryption` is set.{{ end }}
            {{- if eq $labels.code "CapacityCPUShort" }} If one member fails, the others may lack CPU time.{{ end }}
            {{- if eq $labels.code "CapacityMemoryShort" }} If one member fails, the others may reach their memory limit.{{ end }}
            {{- if eq $labels.code "CapacityRequestsShort" }} If one member fails, the others get more requests than the limit of the check.{{ end }}
            {{- if eq $labels.code "CapacityShort" }} If one member fails, the others cannot take its clients.{{ end }}
            {{- if eq $labels.code "CertificateExpires" }} A certificate of a member or client expires soon.{{ end }}
            {{- if eq $labels.code "CertificateFilesUnusable" }} The files of the API's certificate or of a client authority cannot be used.{{ end }}
            {{- if eq $labels.code "CertificateNotValid" }} A certificate of a node has expired, or is not valid yet by the clock of that node.{{ end }}
            {{- if eq $labels.code "CertificateUnfit" }} A certificate of a node is missing or damaged, or does not fit its key, its authority or its address.{{ end }}
            {{- if eq $labels.code "ChangeFailing" }} A change of the members fails again and again.{{ end }}
            {{- if eq $labels.code "ClientBytesGrew" }} A client reads or writes many more bytes than usual.{{ end }}
            {{- if eq $labels.code "ClientRequestsGrew" }} A client sends many more requests than usual.{{ end }}
            {{- if eq $labels.code "ClusterDegraded" }} The cluster serves, but not all members do.{{ end }}
            {{- if eq $labels.code "ClusterFailed" }} The cluster could not be created or restored.{{ end }}
            {{- if eq $labels.code "ClusterQuorumLost" }} The cluster has no quorum, by its phase.{{ end }}
            {{- if eq $labels.code "ClusterReplaced" }} All members belong to another cluster than before.{{ end }}
            {{- if eq $labels.code "ClusterRestoring" }} The cluster serves no clients until its restore is complete; only the history and the log have this code.{{ end }}
            {{- if eq $labels.code "ClusterUnreachable" }} No member answers.{{ end }}
            {{- if eq $labels.code "CompactionDoubled" }} Old revisions are removed by two owners with different rules.{{ end }}
            {{- if eq $labels.code "CompactionMissing" }} Nothing removes old revisions.{{ end }}
            {{- if eq $labels.code "ControllerBehind" }} The controller has more work than it can do in time.{{ end }}
            {{- if eq $labels.code "ControllerDiskFull" }} The disk with the controller's data directory is full.{{ end }}
            {{- if eq $labels.code "ControllerDiskNearlyFull" }} The disk with the controller's data directory has less than a tenth of its space and less than 1 GiB free.{{ end }}
            {{- if eq $labels.code "ControllerFilesShort" }} The controller uses nine tenths of the files that it may open, or all of them.{{ end }}
            {{- if eq $labels.code "ControllerMissing" }} One of several controllers does not run, or cannot reach the records.{{ end }}
            {{- if eq $labels.code "ControllerUnfit" }} One of several controllers runs, but cannot work as the leader.{{ end }}
            {{- if eq $labels.code "DataCold" }} Much data was not written for a long time.{{ end }}
            {{- if eq $labels.code "DataDirectoryDiffers" }} The settings of a member name another data directory than the one with its data.{{ end }}
            {{- if eq $labels.code "DataGrew" }} The data has grown much since the last report.{{ end }}
            {{- if eq $labels.code "DataUnread" }} Much data was neither read nor watched through the gateway for a long time.{{ end }}
            {{- if eq $labels.code "DatabaseHollow" }} Much of a database file is free, and a defragmentation would help.{{ end }}
            {{- if eq $labels.code "DatabaseSlow" }} A member writes its database slowly, although its log is fast.{{ end }}
            {{- if eq $labels.code "Detached" }} A record keeps working without a custom resource, because that was deleted or has not been applied yet.{{ end }}
            {{- if eq $labels.code "DifferentClusters" }} Endpoints belong to different clusters.{{ end }}
            {{- if eq $labels.code "DisruptionStuck" }} The work on one member has used the budget of disruption for too long, and other clusters wait for it.{{ end }}
            {{- if eq $labels.code "DrillFailed" }} A trial restore failed.{{ end }}
            {{- if eq $labels.code "DrillNotMade" }} A trial restore could not be made.{{ end }}
            {{- if eq $labels.code "DrillOverdue" }} The last successful trial restore is too old, or tested a former history, storage or key.{{ end }}
            {{- if eq $labels.code "EndpointsOutdated" }} No endpoint of an Imported cluster answers or belongs to a member; the controller uses the members it last saw.{{ end }}
            {{- if eq $labels.code "ExportedCertificateExpires" }} A client certificate that `lodestone endpoints --certificates` has written to files expires soon or has expired.{{ end }}
            {{- if eq $labels.code "FilesNotAccessible" }} The user of etcd's service may not use its data or one of its files, or another process has locked them.{{ end }}
            {{- if eq $labels.code "FlagsDangerous" }} A flag of a member endangers data or the stability of the cluster.{{ end }}
            {{- if eq $labels.code "FleetRolloutNeedsApproval" }} An EtcdRollout waits for the approval of the wave that begins with this cluster.{{ end }}
            {{- if eq $labels.code "FleetRolloutStalled" }} An EtcdRollout has waited for this cluster for an hour.{{ end }}
            {{- if eq $labels.code "FleetRolloutStopped" }} An EtcdRollout has stopped by itself because of this cluster.{{ end }}
            {{- if eq $labels.code "FreezeUnaccounted" }} A migration that has no record froze the cluster.{{ end }}
            {{- if eq $labels.code "FrozenByMigration" }} A migration froze the cluster, which rejects writes.{{ end }}
            {{- if eq $labels.code "GatewayCertificateExpires" }} A certificate of a gateway expires soon or has expired.{{ end }}
            {{- if eq $labels.code "GatewayDegraded" }} An instance of a gateway does not serve, or cannot be placed or configured.{{ end }}
            {{- if eq $labels.code "GatewayDown" }} No instance of a gateway serves.{{ end }}
            {{- if eq $labels.code "GatewayUnknown" }} The state of a gateway is unknown.{{ end }}
            {{- if eq $labels.code "HashesDiffer" }} Members have different hashes at one revision.{{ end }}
            {{- if eq $labels.code "HeartbeatUnfit" }} The election timeout is shorter than ten round trips between the voting members.{{ end }}
            {{- if eq $labels.code "HostClockDiffers" }} The clock of a machine with members differs from the controller's.{{ end }}
            {{- if eq $labels.code "HostDataInMemory" }} The members' data on a machine is in memory.{{ end }}
            {{- if eq $labels.code "HostDiskFull" }} The disk of a machine with members is nearly full.{{ end }}
            {{- if eq $labels.code "HostDiskSaturated" }} The disk of a machine with members works at its limit.{{ end }}
            {{- if eq $labels.code "HostDiskSlow" }} The disk of a machine with members stores a small write slowly.{{ end }}
            {{- if eq $labels.code "HostFileSystemRemote" }} The members' data on a machine is on a network file system.{{ end }}
            {{- if eq $labels.code "HostHugePages" }} A machine gives transparent huge pages to members that are large or have a memory limit.{{ end }}
            {{- if eq $labels.code "HostMemoryShort" }} A machine with members has little free memory.{{ end }}
            {{- if eq $labels.code "HostMountOptions" }} The file system with the members' data has a mount option that endangers data or slows writes.{{ end }}
            {{- if eq $labels.code "HostSilent" }} A machine that runs members does not answer.{{ end }}
            {{- if eq $labels.code "InspectionStale" }} An inspection is overdue.{{ end }}
            {{- if eq $labels.code "KeyCountsDiffer" }} Members have different numbers of keys at one revision.{{ end }}
            {{- if eq $labels.code "KeyHot" }} One key is written very often.{{ end }}
            {{- if eq $labels.code "KubeconfigOutdated" }} The controller's kubeconfig could not be updated.{{ end }}
            {{- if eq $labels.code "LeaderChanges" }} The leader changes again and again without a request.{{ end }}
            {{- if eq $labels.code "LearnerDiffers" }} A learner has another number of keys than the voting members at one revision.{{ end }}
            {{- if eq $labels.code "LearnerLagging" }} The data of a learner is older than `spec.learners.maxLag`.{{ end }}
            {{- if eq $labels.code "LearnerMissing" }} A cluster has fewer learners with its data than `spec.learners` requires.{{ end }}
            {{- if eq $labels.code "LearnerNotPromoted" }} A member has joined as a learner, and was not promoted.{{ end }}
            {{- if eq $labels.code "LearnerUnreachable" }} A learner does not answer, so its lag is unknown.{{ end }}
            {{- if eq $labels.code "LeaseCrowded" }} Very many keys expire at the same moment, because they have the same lease.{{ end }}
            {{- if eq $labels.code "LeasesDiffer" }} Members have different leases.{{ end }}
            {{- if eq $labels.code "LoadUneven" }} One member has far more connections, requests, goroutines or memory than the others.{{ end }}
            {{- if eq $labels.code "LogBehind" }} The change log does not hold the latest changes.{{ end }}
            {{- if eq $labels.code "LogDiskSlow" }} The disk of a member stores its write-ahead log slowly.{{ end }}
            {{- if eq $labels.code "LogKeptByBackup" }} An old backup keeps all later changes in the change log, because `spec.backup.log.retention` is not set.{{ end }}
            {{- if eq $labels.code "LoginsCostly" }} Clients log in with a password so often that this costs much CPU time.{{ end }}
            {{- if eq $labels.code "ManifestsDuplicated" }} The kubelet of a node has several manifests for etcd.{{ end }}
            {{- if eq $labels.code "MemberComplains" }} A member reports errors.{{ end }}
            {{- if eq $labels.code "MemberDataLost" }} The data of a node's member is missing or damaged.{{ end }}
            {{- if eq $labels.code "MemberEnds" }} The etcd of a node ends by itself; the finding quotes its last words.{{ end }}
            {{- if eq $labels.code "MemberKeepsRestarting" }} A member has restarted three times or more without a plan, with less than an hour in between.{{ end }}
            {{- if eq $labels.code "MemberLags" }} A member is further behind than the limit.{{ end }}
            {{- if eq $labels.code "MemberListsDiffer" }} The members report different member lists.{{ end }}
            {{- if eq $labels.code "MemberNeverStarted" }} A member was added but has never started.{{ end }}
            {{- if eq $labels.code "MemberOfOtherCluster" }} A member is in another cluster than the members that list its address.{{ end }}
            {{- if eq $labels.code "MemberReadFails" }} A member cannot read its own database.{{ end }}
            {{- if eq $labels.code "MemberRemoved" }} A planned member is no longer in the member list of the cluster.{{ end }}
            {{- if eq $labels.code "MemberRestarted" }} A member ended unexpectedly a short time ago, and the controller restarted or replaced it.{{ end }}
            {{- if eq $labels.code "MemberSilent" }} A member accepts connections but does not answer.{{ end }}
            {{- if eq $labels.code "MemberStopped" }} The etcd of a node does not run or is suspended, and nothing is known that prevents its start.{{ end }}
            {{- if eq $labels.code "MemberUnreachable" }} No connection to a member.{{ end }}
            {{- if eq $labels.code "MemberWithoutQuorum" }} A member cannot confirm reads with the other members.{{ end }}
            {{- if eq $labels.code "MemberWithoutVote" }} A member is listed as a voter, but its metrics have shown that it is a learner.{{ end }}
            {{- if eq $labels.code "MembersDownWhilePaused" }} Members are down, and `spec.paused` keeps the controller from starting them.{{ end }}
            {{- if eq $labels.code "MembersLeftOver" }} A database remembers members that raft does not have, as after a restore with etcd 3.4.{{ end }}
            {{- if eq $labels.code "MembershipUncertain" }} The list of members may be incomplete.{{ end }}
            {{- if eq $labels.code "MetricsUnavailable" }} Members answer but send no metrics, so that most checks cannot judge them.{{ end }}
            {{- if eq $labels.code "MigrationProblem" }} A migration or its way back fails, is behind or waits for a person, or its destination lacks data of the source.{{ end }}
            {{- if eq $labels.code "NameResolvesWrongly" }} On a node, a name in the URLs of the members does not resolve, or not to an address at which etcd listens.{{ end }}
            {{- if eq $labels.code "NetworkSlow" }} Messages between members take long.{{ end }}
            {{- if eq $labels.code "NewConnectionsFail" }} A member serves its open connections, but new ones fail, for example because of its certificate.{{ end }}
            {{- if eq $labels.code "NoBackup" }} A cluster has no backup.{{ end }}
            {{- if eq $labels.code "NodeClockDiffers" }} The clock of a node differs from that of another member.{{ end }}
            {{- if eq $labels.code "NodeDiskFull" }} The file system with the data of a node's member is full, or nearly so.{{ end }}
            {{- if eq $labels.code "NodeDiskUnusable" }} The file system with the data of a node's member is not mounted, is read-only, or reports errors.{{ end }}
            {{- if eq $labels.code "NodeFilesMissing" }} The newest backup lacks the files of the control-plane nodes, although `spec.backup.nodeFiles` asks for them.{{ end }}
            {{- if eq $labels.code "NodeFilesOutdated" }} The data of the newest backup needs an encryption key, a token or an authority that its node files lack.{{ end }}
            {{- if eq $labels.code "NodeNotSynced" }} A node has sent no files, none for a day, or only those of another etcd version.{{ end }}
            {{- if eq $labels.code "NodeOfOtherCluster" }} A node has reported the data of another cluster, such as the one from before a recovery.{{ end }}
            {{- if eq $labels.code "NotCompared" }} A member was not compared.{{ end }}
            {{- if eq $labels.code "NotFollowed" }} The controller cannot read custom resources, followed Secrets or their records, so their changes do not arrive.{{ end }}
            {{- if eq $labels.code "NotHibernated" }} The members still run although `spec.hibernated` is set.{{ end }}
            {{- if eq $labels.code "NotObserved" }} The members could not be observed.{{ end }}
            {{- if eq $labels.code "OpenFilesExhausted" }} The etcd of a node has reached its limit of open files, and accepts no further client.{{ end }}
            {{- if eq $labels.code "OrphanGateways" }} Instances of a gateway exist on a machine, but no record exists for them.{{ end }}
            {{- if eq $labels.code "OrphanMembers" }} Members run or have data on a machine, but no record exists for them.{{ end }}
            {{- if eq $labels.code "PathNotShared" }} A path in the settings of a member is in no volume of its Pod, or its Pod or unit hides it or makes it read-only.{{ end }}
            {{- if eq $labels.code "Paused" }} The controller makes no changes to the cluster, because `spec.paused` is set.{{ end }}
            {{- if eq $labels.code "PeerLinkBroken" }} Two members that run have no connection to each other, so the loss of the leader can stop the cluster.{{ end }}
            {{- if eq $labels.code "PeerPortUnreachable" }} A node does not reach the peer port of a member that serves its clients.{{ end }}
            {{- if eq $labels.code "PeerURLStale" }} The list of members has a peer URL at which the member does not listen.{{ end }}
            {{- if eq $labels.code "PoolProblem" }} Kubernetes does not answer or refuses what a pool needs, so Pods that end may not return.{{ end }}
            {{- if eq $labels.code "PortTaken" }} Another process listens at a port of a node's member.{{ end }}
            {{- if eq $labels.code "PrefixCrowded" }} Very many keys have the same prefix.{{ end }}
            {{- if eq $labels.code "PrefixHot" }} The keys with one prefix are written very often.{{ end }}
            {{- if eq $labels.code "ProposalsFailed" }} Writes fail although the members know a leader.{{ end }}
            {{- if eq $labels.code "ProposalsPending" }} Writes wait for the agreement of the members.{{ end }}
            {{- if eq $labels.code "QuorumAtRisk" }} The cluster loses its quorum if one more member fails.{{ end }}
            {{- if eq $labels.code "QuorumLost" }} The cluster has no quorum, as its members report.{{ end }}
            {{- if eq $labels.code "QuorumOnOneNode" }} So many members run on one node of Kubernetes that its failure ends the quorum.{{ end }}
            {{- if eq $labels.code "QuotaFilledByKeys" }} Live keys fill the quota of a member, so a compaction does not free enough space.{{ end }}
            {{- if eq $labels.code "QuotaFillsUp" }} A database will reach its quota soon if it keeps growing.{{ end }}
            {{- if eq $labels.code "QuotaNearlyUsed" }} A database is close to its quota.{{ end }}
            {{- if eq $labels.code "QuotaVeryLarge" }} The quota is above the 8 GiB that etcd recommends at most.{{ end }}
            {{- if eq $labels.code "QuotasDiffer" }} The members have different quotas.{{ end }}
            {{- if eq $labels.code "ReadsTimeOut" }} Reads time out although the members know a leader.{{ end }}
            {{- if eq $labels.code "RecordHeld" }} A restored controller leaves a record alone, because its work may have ended after the controller's backup.{{ end }}
            {{- if eq $labels.code "RecordsFull" }} The etcd with the records has reached its quota, and stores nothing.{{ end }}
            {{- if eq $labels.code "RecordsNearlyFull" }} The etcd with the records is close to its quota.{{ end }}
            {{- if eq $labels.code "RecordsNotStored" }} The controller's store refuses writes, or does not complete them.{{ end }}
            {{- if eq $labels.code "RecordsUnreadable" }} The controller cannot read its store.{{ end }}
            {{- if eq $labels.code "RequestsFail" }} A large share of the requests to a member fails.{{ end }}
            {{- if eq $labels.code "RestoreGap" }} Stored objects are missing, damaged or unreadable, or need another etcd version, so some times cannot be restored.{{ end }}
            {{- if eq $labels.code "RetiredClusterAnswers" }} The members of a retired Imported cluster still run, so a forgotten client would get old values.{{ end }}
            {{- if eq $labels.code "RetiredClusterChanged" }} A retired cluster has writes that its successor lacks.{{ end }}
            {{- if eq $labels.code "RetiredClusterRead" }} Clients still read or watch at a retired cluster, and get old values.{{ end }}
            {{- if eq $labels.code "RetirementIncomplete" }} The controller cannot freeze, stop or release a retired cluster.{{ end }}
            {{- if eq $labels.code "RevisionOutOfBracket" }} A linearizable read returned a revision that is too old or too new.{{ end }}
            {{- if eq $labels.code "RevisionWentBack" }} The cluster lost data: it serves a lower revision than before, or does not continue its stored history.{{ end }}
            {{- if eq $labels.code "RevisionsDiffer" }} Members hold different revisions at the same applied raft index.{{ end }}
            {{- if eq $labels.code "SelfBackupFailing" }} The last attempt to back up the controller's records and keys has failed.{{ end }}
            {{- if eq $labels.code "SelfBackupOverdue" }} The backup of the controller's records and keys is late, for example because its storage hangs.{{ end }}
            {{- if eq $labels.code "ServiceIncomplete" }} The program of etcd or the user of its service does not exist on a node.{{ end }}
            {{- if eq $labels.code "ServingCertificateExpires" }} The certificate of the API expires soon or has expired.{{ end }}
            {{- if eq $labels.code "SlowProbe" }} A probe was slow.{{ end }}
            {{- if eq $labels.code "StandbyOutdated" }} A standby cannot be refilled, because its etcd cannot read the data of its source.{{ end }}
            {{- if eq $labels.code "StartNotConfirmed" }} systemd gets no notice of etcd's start within the time that the unit allows.{{ end }}
            {{- if eq $labels.code "StatusNotStored" }} The controller cannot store the status of a cluster; a finding about the controller has the cause.{{ end }}
            {{- if eq $labels.code "StatusStale" }} The controller has not updated the status of a cluster for too long.{{ end }}
            {{- if eq $labels.code "StorageHasUnprovenObjects" }} An encrypted storage has objects that were written without the key; restores leave them out.{{ end }}
            {{- if eq $labels.code "StorageNotChecked" }} The last check of a storage failed or is more than an hour old, so it is unknown what can be restored.{{ end }}
            {{- if eq $labels.code "UnplannedMembers" }} A Local cluster has voting members that the controller does not run.{{ end }}
            {{- if eq $labels.code "Unprotected" }} A cluster from an earlier release lacks a protection that new clusters get, and its owner has not declined it.{{ end }}
            {{- if eq $labels.code "UsersDiffer" }} Members have different users, roles or auth revisions.{{ end }}
            {{- if eq $labels.code "V2KeysNotBackedUp" }} Clients keep keys in the v2 store, which no backup contains.{{ end }}
            {{- if eq $labels.code "ValueNearLimit" }} A key with its value is almost as large as the largest request that etcd accepts.{{ end }}
            {{- if eq $labels.code "VersionDefective" }} The version of etcd has a grave defect that a newer patch release fixes.{{ end }}
            {{- if eq $labels.code "VersionUnsupported" }} The minor version of etcd gets no fixes any more.{{ end }}
            {{- if eq $labels.code "VersionsDiffer" }} The members run different versions of etcd, and no upgrade is in progress.{{ end }}
            {{- if eq $labels.code "VersionsPileUp" }} A bucket keeps deleted backups and segments as versions, and no lifecycle rule removes them.{{ end }}
            {{- if eq $labels.code "VotersEven" }} An even number of members vote, which tolerates no more failures than one less.{{ end }}
            {{- if eq $labels.code "WatchersSlow" }} Watchers stay behind, so their clients see old data, and their events fill the memory of a member.{{ end }}
            {{- if eq $labels.code "WeakerThanSource" }} A restored or migrated cluster has less protection than its source.{{ end }}
            {{- if eq $labels.code "WorkStopped" }} The work on a record has stopped, and waits for a person.{{ end }}
            ({{ $labels.code }})
          remedy: "Run `lodestone report{{ with $labels.namespace }} -n {{ . }}{{ end }}`, which shows the details and the remedy."
          runbook_url: "docs/troubleshooting.md#{{ $labels.code | toLower }}"

      # Such as LogBehind, FleetRolloutStopped, or MigrationProblem for a standby that does not follow its source.
      - alert: EtcdWarningFinding
        expr: lodestone:other_problem == 2
        for: 10m
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: *finding
          remedy: "Run `lodestone report{{ with $labels.namespace }} -n {{ . }}{{ end }}`, which shows the details and the remedy."
          runbook_url: "docs/reference.md#{{ $labels.code | toLower }}"
