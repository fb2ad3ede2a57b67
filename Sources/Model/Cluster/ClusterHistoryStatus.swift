/// The highest revision that a cluster was seen with, and whether it has gone back since.
public struct ClusterHistoryStatus: Structure {
    /// The ID of the cluster, in hexadecimal.
    public var clusterID = ""
    /// The highest revision; it does not change while a loss is not accepted.
    public var highestRevision: Int64 = 0
    public var seenTime: Timestamp?
    /// The lower revision that the cluster served afterwards; nil if there was none, or if a user accepted it.
    public var lowerRevision: Int64?
    public var forkedRevision: Int64?
    public var acceptedTime: Timestamp?

    /// Whether the revision went back or the history forked, and no user has accepted that yet.
    public var wentBack: Bool { lowerRevision != nil || forkedRevision != nil }

    public init() {}

    public static let fields: [Field<ClusterHistoryStatus>] = [
        Field("clusterID", \.clusterID, "The ID of the cluster, in hexadecimal."),
        Field("highestRevision", \.highestRevision, "The highest revision that the cluster was seen with."),
        Field("seenTime", \.seenTime, "When the cluster last had that revision."),
        Field(
            "lowerRevision", \.lowerRevision,
            "The lower revision that the cluster served afterwards, until a user accepts it."),
        Field(
            "forkedRevision", \.forkedRevision,
            "A stored revision whose change the cluster lacks, until a user accepts its other history."),
        Field("acceptedTime", \.acceptedTime, "When a user last accepted a lower revision."),
    ]
}

extension EtcdCluster {
    /// The annotation that accepts a lower revision.
    ///
    /// Its value is the `status.history.highestRevision` that is given up. The controller removes it.
    public static let acceptedLoss: String = "lodestone.dev/accept-loss-of-revision"

    /// The annotation that gives up the history of the incarnation in its value, although the cluster has kept its ID.
    ///
    /// It begins a new incarnation, as an accepted loss does. The controller removes it.
    package static let givenUpIncarnation: String = "lodestone.dev/give-up-incarnation"

    /// The end of the incarnation whose backups were made after the revision went back, and before a user accepted that.
    public static let unacceptedSuffix: String = "-unaccepted"

    /// The history of the cluster that the record is for; nil if none was seen yet.
    public var history: ClusterHistoryStatus? { status.history?.clusterID == status.clusterID ? status.history : nil }

    /// What stands between the incarnation and the second at which a user accepted a loss.
    package static let acceptedInfix: String = "-accepted-"

    /// The incarnation of the backups and the change log that count as the latest.
    ///
    /// Each accepted loss begins a new one, because the cluster uses the lost revisions again.
    public var acceptedIncarnation: String {
        status.incarnation + (history?.acceptedTime.map { "\(Self.acceptedInfix)\($0.secondsSinceEpoch)" } ?? "")
    }

    /// The incarnation to which new backups belong.
    ///
    /// Backups of a history that no user has accepted are stored apart. They neither replace the earlier ones in retention
    /// nor count as the latest.
    public var backupIncarnation: String {
        let isApart = history?.wentBack ?? false
        return acceptedIncarnation + (isApart ? Self.unacceptedSuffix : "")
    }
}
