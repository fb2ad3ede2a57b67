package import Model

/// The jobs that check a retired cluster; at most one of them runs.
package enum RetirementJob: String, CaseIterable, Sendable {
    /// Keeps the freeze, and ends when it has news.
    case keep = "keep the freeze"
    /// Sets the freeze, and reads the revision at which the members stop.
    case lastLook = "check before the stop"
    /// Lifts the freeze as soon as the members serve.
    case lift = "lift the freeze"
}

/// What a job has found in a retired cluster.
package struct RetirementLook: Equatable, Sendable {
    /// The tag that the job was started with.
    package let freezeTag: String
    /// The names of the members that answer with the cluster ID of the record.
    package var answering: Set<String> = []
    /// The state after the job's own change: `Lifted` if it has lifted the freeze, or has failed to set it.
    package var freezeState: MigrationFreezeState = .unknown
    /// It was read after the freeze was set; nil if no member answers.
    package var revision: Int64?
    /// Whether the job has set the freeze.
    package var hasFrozen: Bool = false
    /// Whether clients have read or watched.
    package var hasReaders: Bool = false
    /// Why the freeze is not as it should be.
    package var message: String = ""

    /// Creates the result for a cluster that does not answer.
    package init(freezeTag: String) { self.freezeTag = freezeTag }

    /// Whether the record must get it at once.
    package func isNews(for known: ClusterRetirement) -> Bool {
        hasFrozen || known.answers != !answering.isEmpty || known.freezeState != freezeState
            || revision != nil && revision != known.seenRevision
    }
}
