/// What a failover loses, as far as the controller knows.
///
/// A lost source may have taken writes after it was last seen, so the loss is a lower bound and never 0.
public struct FailoverLoss: Sendable, Equatable {
    /// The revision that the destination has after the failover.
    public let kept: Int64
    /// The highest revision that the source is known to have had.
    public let seen: Int64
    private let time: Timestamp?

    /// The loss if the destination ends at the revision `kept`.
    public init(_ status: EtcdMigrationStatus, keeping kept: Int64) {
        self.kept = kept
        seen = max(kept, status.sourceRevision ?? 0, status.recordedElsewhere ?? 0)
        time = status.sourceTime
    }

    /// ``kept`` in words; a destination into which keys are copied has other revisions than its source.
    package func keptRevision(of spec: EtcdMigrationSpec) -> String {
        "revision \(kept)" + (spec.method.restoresDestination ? "" : " of the source")
    }

    /// The loss as a clause; `verb` completes it, such as "would be lost".
    public func text(_ verb: String) -> String {
        let last = "the source was last seen at revision \(seen)\(time.map { " at \($0)" } ?? "")"
        return seen > kept
            ? "\(last): at least \((seen - kept).counted("revision")) \(verb)"
            : "\(last): an unknown number of later writes \(verb)"
    }
}
