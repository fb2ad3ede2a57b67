package import Model

/// Which findings the spec of a cluster can accept; each code of the report is in one of these lists.
package enum AcceptableCodes {
    package static let all: Set<FindingCode> = [
        "BackupCopyBehind", "BackupCopyDamaged", "BackupDeletionRefused", "BackupFailed", "BackupFailing",
        "BackupFolderShared", "BackupHidden", "BackupInDoubt", "BackupKeyMissing", "BackupKeyNotCopied",
        "BackupLockEndsEarly", "BackupLost", "BackupOverdue", "BackupShrank", "BackupStorageNotShared", "BackupsEnded",
        "BackupsHaveFormerKey", "BackupsNotAuthenticated", "BackupsNotEncrypted", "CapacityCPUShort",
        "CapacityMemoryShort", "CapacityRequestsShort", "CapacityShort", "CertificateExpires", "ChangeFailing",
        "ClientBytesGrew", "ClientRequestsGrew", "ClusterDegraded", "CompactionDoubled", "CompactionMissing",
        "DataCold", "DataGrew", "DataUnread", "DatabaseHollow", "DatabaseSlow", "DrillFailed", "DrillNotMade",
        "DrillOverdue", "EndpointsOutdated", "ExportedCertificateExpires", "FlagsDangerous",
        "FleetRolloutNeedsApproval", "FleetRolloutStalled", "FleetRolloutStopped", "FreezeUnaccounted",
        "FrozenByMigration", "GatewayCertificateExpires", "GatewayDegraded", "GatewayDown", "HeartbeatUnfit",
        "HostClockDiffers", "HostDataInMemory", "HostDiskFull", "HostDiskSaturated", "HostDiskSlow",
        "HostFileSystemRemote", "HostHugePages", "HostMemoryShort", "HostMountOptions", "KeyHot", "LeaderChanges",
        "LearnerDiffers", "LearnerLagging", "LearnerMissing", "LearnerUnreachable", "LeaseCrowded", "LoadUneven",
        "LogBehind", "LogDiskSlow", "LogKeptByBackup", "LoginsCostly", "MemberComplains", "MemberKeepsRestarting",
        "MemberLags",
        "MemberNeverStarted", "MemberReadFails", "MemberRemoved", "MemberRestarted", "MemberSilent",
        "MemberUnreachable", "MembersDownWhilePaused", "MemberWithoutVote", "MetricsUnavailable", "NetworkSlow",
        "NewConnectionsFail",
        "NoBackup", "NodeFilesMissing", "NodeFilesOutdated", "NodeNotSynced", "NodeOfOtherCluster", "NotCompared",
        "NotHibernated", "Paused", "PeerLinkBroken", "PrefixCrowded", "PrefixHot", "ProposalsFailed",
        "ProposalsPending", "QuorumAtRisk", "QuorumOnOneNode", "QuotaFillsUp", "QuotaNearlyUsed", "QuotaVeryLarge",
        "QuotasDiffer", "RequestsFail", "RestoreGap", "RetiredClusterAnswers", "RetiredClusterChanged",
        "RetiredClusterRead", "RetirementIncomplete", "SlowProbe", "StandbyOutdated", "StorageHasUnprovenObjects",
        "StorageNotChecked", "UnplannedMembers", "Unprotected", "V2KeysNotBackedUp", "ValueNearLimit",
        "VersionDefective", "VersionUnsupported", "VersionsDiffer", "VersionsPileUp", "VotersEven", "WatchersSlow",
        "WeakerThanSource",
        "WorkStopped",
    ]

    private static let ofUnknownState: Set<FindingCode> = [
        "AccessRefused", "GatewayUnknown", "InspectionStale", "MembershipUncertain", "NotObserved", "StatusNotStored",
        "StatusStale",
    ]

    private static let ofOutages: Set<FindingCode> = [
        "AlarmCorrupt", "AlarmNoSpace", "ClusterFailed", "ClusterQuorumLost", "ClusterRestoring", "ClusterUnreachable",
        "MemberWithoutQuorum", "QuorumLost", "ReadsTimeOut",
    ]

    private static let ofWrongData: Set<FindingCode> = [
        "ClusterReplaced", "DifferentClusters", "HashesDiffer", "KeyCountsDiffer", "LeasesDiffer", "MemberListsDiffer",
        "RevisionOutOfBracket", "RevisionWentBack", "RevisionsDiffer", "UsersDiffer",
    ]

    private static let ofOthers: Set<FindingCode> = [
        "AgentTooOld", "AuditLogIncomplete", "CertificateFilesUnusable", "ControllerBehind", "ControllerDiskFull",
        "ControllerDiskNearlyFull", "ControllerFilesShort", "ControllerMissing", "ControllerUnfit", "Detached",
        "DisruptionStuck", "HostSilent", "KubeconfigOutdated", "MigrationProblem", "NotFollowed", "OrphanGateways",
        "OrphanMembers", "PoolProblem", "RecordHeld", "RecordsFull", "RecordsNearlyFull", "RecordsNotStored",
        "RecordsUnreadable", "SelfBackupFailing", "SelfBackupOverdue", "ServingCertificateExpires",
    ]

    /// The codes that cannot be accepted, with the reason.
    private static let refusals: [(codes: Set<FindingCode>, reason: String)] = [
        (ofUnknownState, "a cluster of unknown state is never OK"),
        (ofOutages, "a cluster that rejects requests is never OK"),
        (ofWrongData, "a cluster with wrong or lost data is never OK"),
        (ofOthers, "it is about the controller, a machine or a migration"),
    ]

    /// The problems of the codes in a spec.
    package static func problems(of acceptances: [FindingAcceptance], at path: FieldPath) -> [FieldProblem] {
        acceptances.enumerated().filter { !all.contains($1.code) }.map { index, acceptance in
            let name: String = acceptance.code.rawValue
            let field: FieldPath = path.appending(index).appending("code")
            if let refusal = refusals.first(where: { $0.codes.contains(acceptance.code) }) {
                return FieldProblem(
                    field, .forbidden,
                    "\(name) cannot be accepted, because \(refusal.reason); to stop its messages, add a silence to the "
                        + "notifier")
            }
            let known: [String] = (Array(all) + refusals.flatMap(\.codes)).map(\.rawValue).sorted()
            let advice: String =
                closestWord(to: name, among: known).map { "did you mean \"\($0)\"?" }
                ?? "write the code that `lodestone report` shows, such as VersionDefective"
            return FieldProblem(field, .unsupported, "\"\(name)\" is not the code of a cluster's finding; \(advice)")
        }
    }
}
