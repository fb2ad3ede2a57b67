/// What is left of a cluster without quorum, and the recovery from it.
public struct ClusterRecoveryStatus: Structure {
    public enum Phase: String, Choice {
        /// The data that is left is being compared.
        case surveying = "Surveying"
        /// The comparison is complete; a user decides.
        case waiting = "Waiting"
        /// The cluster is being created again from the chosen data.
        case recovering = "Recovering"
        /// The cluster serves again.
        case succeeded = "Succeeded"
        /// The recovery failed; the former data is unchanged.
        case failed = "Failed"
    }

    public var phase = Phase.surveying
    /// The possible choices, the one with the least loss first.
    public var choices: [RecoveryChoice] = []
    public var approved = ""
    public var damagedMembers: [String] = []
    /// By how much the revision is increased; 0 keeps it, and nil is the default for the approved choice.
    public var revisionBump: Int64?
    /// True if the restore of this approval has failed; `status.restore` may be that of the approval before.
    public var restoreFailed: Bool?
    public var surveyTime: Timestamp?
    public var startTime: Timestamp?
    public var completionTime: Timestamp?
    public var message = ""

    public init() {}

    public static let fields: [Field<ClusterRecoveryStatus>] = [
        Field("phase", \.phase, "The phase of the recovery."),
        Field("choices", \.choices, "The possible choices, the one with the least loss first."),
        Field("approved", \.approved, "The name of the approved choice."),
        Field("damagedMembers", \.damagedMembers, "The members that have data, but cannot serve with it."),
        Field("revisionBump", \.revisionBump, "By how much the user asked to increase the revision; 0 keeps it."),
        Field("restoreFailed", \.restoreFailed, "True if the restore of the approved choice has failed."),
        Field("surveyTime", \.surveyTime, "When the data that is left was compared."),
        Field("startTime", \.startTime, "When the recovery began."),
        Field("completionTime", \.completionTime, "When the recovery ended."),
        Field("message", \.message, "The progress or the result."),
    ]
}

/// Data from which a cluster without quorum can be created again.
public struct RecoveryChoice: Structure {
    /// What is known about a loss.
    public enum Loss: String, Choice {
        /// No later write can have been acknowledged.
        case exact = "Exact"
        /// The loss is known up to `seenTime`; clients may have written more.
        case atLeast = "AtLeast"
        /// No later revision is known, but clients may have written some.
        case unknown = "Unknown"
    }

    public var name = ""
    /// Whether the data is a backup and not a member's directory.
    public var isBackup = false
    /// The incarnation of a backup that has no record, so that `name` is its name in the storage; otherwise nil.
    public var incarnation: String?
    /// Whether the member is one of `spec.learners`; nil if it is not.
    public var isLearner: Bool?
    public var isPast: Bool?
    public var revision: Int64?
    public var raftIndex: Int64?
    public var raftTerm: Int64?
    public var keys: Int64?
    public var hashKV: Int64?
    /// What is known about the loss; nil if the data cannot be used.
    public var loss: Loss?
    public var seenRevision: Int64?
    public var seenTime: Timestamp?
    /// How many revisions this choice loses, compared with the newest data that is known; nil if that is unknown.
    public var lostRevisions: Int64?
    public var lostKeys: Int64?
    public var lacksWritesOf: [String] = []
    public var time: Timestamp?
    public var message = ""

    /// Whether it stands for a storage of backups that could not be read; `message` says why.
    package var isUnreadStorage: Bool { isBackup && revision == nil }

    /// Whether a storage that could not be read may have writes that this choice lacks.
    ///
    /// The last revision that was seen proves nothing: the records may be from an older backup of the controller.
    package func hasUnreadRival(among choices: [RecoveryChoice]) -> Bool {
        (isBackup || !isLossless) && choices.contains(where: \.isUnreadStorage)
    }

    /// Whether the data is known to have every write that was acknowledged.
    private var isLossless: Bool { loss == .exact && lostRevisions == 0 }

    /// By how much the revision is increased if the cluster is created from this data; nil if it stays.
    ///
    /// - Parameter wish: The number that a user asked for; 0 keeps the revision.
    /// - Returns: The number of revisions.
    public func revisionBump(wish: Int64?) -> Int64? {
        RevisionRaise(
            mayBeBehind: !isLossless, keepsEndpoints: true, isKubernetes: false,
            knownGap: (seenRevision ?? 0) - (revision ?? 0), wish: wish
        ).amount
    }

    public init() {}

    public static let fields: [Field<RecoveryChoice>] = [
        Field("name", \.name, "The name of the member or of the backup."),
        Field("isBackup", \.isBackup, "Whether the data is a backup."),
        Field("incarnation", \.incarnation, "The incarnation of a backup that is in the storage, but has no record."),
        Field("isLearner", \.isLearner, "Whether the data is that of a member of spec.learners."),
        Field("isPast", \.isPast, "True if a user has chosen this revision, although newer data may exist."),
        Field("revision", \.revision, "The newest revision in the data."),
        Field("raftIndex", \.raftIndex, "The last raft index in the member's log."),
        Field("raftTerm", \.raftTerm, "The raft term of that index."),
        Field("keys", \.keys, "The number of keys."),
        Field("hashKV", \.hashKV, "The HashKV at the revision."),
        Field("loss", \.loss, "What is known about the loss: Exact, AtLeast or Unknown."),
        Field("seenRevision", \.seenRevision, "The newest revision that the cluster is known to have had."),
        Field("seenTime", \.seenTime, "When that revision was seen."),
        Field(
            "lostRevisions", \.lostRevisions,
            "How many revisions this choice loses, compared with the newest data that is known."),
        Field("lostKeys", \.lostKeys, "How many keys this choice loses or sets back."),
        Field("lacksWritesOf", \.lacksWritesOf, "The other choices that may have writes which this one lacks."),
        Field("time", \.time, "When the data was last written."),
        Field("message", \.message, "What is wrong with the data, or uncertain about it."),
    ]
}
