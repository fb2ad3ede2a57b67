/// The verdict of a comparison of source and destination.
public enum MigrationVerdict: String, Choice {
    case equal = "Equal"
    case different = "Different"
    /// The comparison was not possible.
    case unknown = "Unknown"
}

/// One comparison of the source and the destination of a migration.
public struct MigrationProof: Structure {
    public var verdict = MigrationVerdict.unknown
    public var message = ""
    public var time: Timestamp?
    public var duration: Duration?
    public var revision: Int64?
    public var destinationRevision: Int64?
    public var keys: Int64?
    public var leases: Int64?
    /// The HashKV of both clusters, if it was compared.
    public var hashKV: Int64?
    /// The revision of `hashKV`, if later revisions were compared one by one.
    public var hashRevision: Int64?
    public var members: Int64?
    public var differenceCount: Int64 = 0
    /// The first differences.
    public var differences: [MigrationDifference] = []

    public init() {}

    public static let fields: [Field<MigrationProof>] = [
        Field("verdict", \.verdict, "The verdict: Equal, Different or Unknown."),
        Field("message", \.message, "The reason for the verdict, with figures."),
        Field("time", \.time, "When the comparison ended."),
        Field("duration", \.duration, "How long the comparison took."),
        Field("revision", \.revision, "The revision of the source that was compared."),
        Field(
            "destinationRevision", \.destinationRevision,
            "The revision of the destination that was compared; missing if it is that of the source."),
        Field("keys", \.keys, "The number of keys compared."),
        Field("leases", \.leases, "The number of leases compared."),
        Field("hashKV", \.hashKV, "The HashKV of both clusters, if it was compared."),
        Field("hashRevision", \.hashRevision, "The revision of hashKV, if later revisions were compared one by one."),
        Field("members", \.members, "How many members took part."),
        Field("differenceCount", \.differenceCount, "The total number of differences."),
        Field("differences", \.differences, "The first differences."),
    ]
}

/// One difference between the source and the destination of a migration.
public struct MigrationDifference: Structure {
    /// The type of difference: HashKV, Keys, Leases, Users, Keyspace or Kubernetes.
    public var code = ""
    public var subject = ""
    public var message = ""

    public init() {}

    public init(code: String, subject: String, message: String) {
        self.code = code
        self.subject = subject
        self.message = message
    }

    public static let fields: [Field<MigrationDifference>] = [
        Field("code", \.code, "The type of difference, as used in spec.verification.accept."),
        Field("subject", \.subject, "The key, member or lease that differs."),
        Field("message", \.message, "The difference."),
    ]
}

extension EtcdMigrationSpec {
    /// Whether the user has accepted all differences that a comparison found.
    public func accepts(_ proof: MigrationProof) -> Bool {
        // Differences that are not listed were accepted by no one.
        proof.verdict == .different && proof.differenceCount == Int64(proof.differences.count)
            && proof.differences.allSatisfy { verification.accept.contains($0.code) }
    }
}
