/// What a cluster would lose if all its members failed now.
public struct PossibleLoss: Structure {
    public enum Extent: String, Choice {
        /// The cluster had taken no write that is not kept, when it was last observed.
        case nothing = "Nothing"
        /// At most the writes after `keptUntil`.
        case recent = "Recent"
        /// No backup, copy or standby has the data.
        case everything = "Everything"
        /// What should have the data cannot be checked.
        case unknown = "Unknown"
        /// The cluster is a standby or retired: the loss of the cluster that serves its clients counts.
        case notServing = "NotServing"
    }

    public enum Source: String, Choice {
        case backup = "Backup"
        case changeLog = "ChangeLog"
        case copy = "Copy"
        case standby = "Standby"
    }

    public var extent: Extent = .unknown
    public var keptUntil: Timestamp?
    public var stoppedTime: Timestamp?
    public var revisions: Int64?
    public var source: Source?
    public var isAtRisk: Bool = false

    public init() {}

    public init(_ extent: Extent) { self.extent = extent }

    /// The longest time whose writes would be lost; nil unless the extent is `nothing` or `recent`.
    public func duration(at now: Timestamp) -> Duration? {
        guard let keptUntil else { return nil }
        return extent == .nothing ? .zero : max(.zero, (stoppedTime ?? now) - keptUntil)
    }

    /// The words that complete "would lose".
    public func text(at now: Timestamp) -> String {
        let age: String = (now - (keptUntil ?? now)).ageText
        switch extent {
        case .nothing: return "nothing as of \(age) ago"
        case .recent where stoppedTime != nil:
            guard let revisions, revisions > 0 else { return "only writes during its stop" }
            return "at least \(revisions.counted("revision"))"
        // Both times are rounded to seconds.
        case .recent: return "up to \((max(.zero, now - (keptUntil ?? now)) + .seconds(1)).ageText) of writes"
        case .everything: return "everything"
        case .unknown: return "an unknown amount"
        case .notServing: return "no data of clients"
        }
    }

    public static let fields: [Field<PossibleLoss>] = [
        Field(
            "extent", \.extent,
            "Nothing, Recent (at most the writes after keptUntil), Everything, Unknown or NotServing."),
        Field("keptUntil", \.keptUntil, "The time up to which all writes are kept outside the members."),
        Field("stoppedTime", \.stoppedTime, "When the stop of the members began; missing unless they are hibernated."),
        Field("revisions", \.revisions, "How many revisions were seen that are not kept; there can be more."),
        Field("source", \.source, "What keeps the newest writes: Backup, ChangeLog, Copy or Standby."),
        Field("atRisk", \.isAtRisk, "Whether the cluster has no backup, or gets no new ones as often as it should."),
    ]
}
