/// The writes that clients still made at the source after the cut-over.
public struct MigrationLateWrites: Structure {
    public var revision: Int64 = 0
    public var carried: Int64 = 0
    /// The first keys on which both clusters do not agree.
    public var conflicts: [String] = []
    public var conflictCount: Int64 = 0

    public init() {}

    public static let fields: [Field<MigrationLateWrites>] = [
        Field("revision", \.revision, "The revision of the source up to which all changes were handled."),
        Field(
            "carried", \.carried,
            "How many writes and deletions were copied to the destination. A deletion is copied if it is the only one "
                + "of its revision, and the key has no lease. Deletions take at most half of the moved keys, at least 1 "
                + "and at most 100; more count as a clean-up, after which none is copied."),
        Field(
            "conflicts", \.conflicts,
            "Up to 100 keys of the source that changed at both clusters, or whose deletion was not copied. A "
                + "conflict ends when both clusters have the same value, or when both have no such key."),
        Field("conflictCount", \.conflictCount, "The number of all keys in conflict."),
    ]
}

extension [Condition] {
    /// The conditions of a completed migration which say that the source has or takes writes that the destination lacks.
    ///
    /// Writes come before a lifted freeze.
    package var twoWritableEnds: [Condition] {
        ["WritesAfterCutover", "LateWritesConflict", "FreezeLifted"].flatMap { reason in
            [self[.sourceFrozen], self[.synced]].compactMap(\.self).filter {
                $0.status == .false && $0.reason == reason
            }
        }
    }
}
