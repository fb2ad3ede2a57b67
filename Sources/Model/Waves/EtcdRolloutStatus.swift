public enum FleetRolloutPhase: String, Choice {
    /// The controller has not selected the clusters yet.
    case pending = "Pending"
    /// Clusters of the present wave are being changed.
    case progressing = "Progressing"
    /// The clusters of the present wave are changed and are being observed.
    case soaking = "Soaking"
    /// The rollout waits for an approval, a window, evidence or a cluster.
    case waiting = "Waiting"
    /// `spec.paused` is set.
    case paused = "Paused"
    /// The rollout has stopped by itself.
    case stopped = "Stopped"
    /// All waves have passed.
    case completed = "Completed"
    /// `spec.aborted` is set.
    case aborted = "Aborted"
    /// The changed clusters get their former values back.
    case reverting = "Reverting"
    /// Every cluster with a way back has its former values.
    case reverted = "Reverted"

    /// Whether the rollout changes and observes no cluster any more.
    public var isFinal: Bool { self == .completed || self == .aborted || self == .reverted }
}

public struct EtcdRolloutStatus: Structure {
    public var phase: FleetRolloutPhase = .pending
    public var reason: String = ""
    public var message: String = ""
    public var observedGeneration: Int64?
    /// The name of the present wave; empty after the last one.
    public var wave: String = ""
    public var changeID: String = ""
    public var division: String = ""
    public var counts: WaveCounts = WaveCounts()
    public var startTime: Timestamp?
    /// Since when the rollout waits for clusters or evidence without any progress.
    public var stalledTime: Timestamp?
    public var completionTime: Timestamp?
    public var stop: WaveStop?
    public var waves: [WaveStatus] = []
    /// The merge patches that undo the change, each once.
    public var formerValues: [Value] = []
    public var conditions: [Condition] = []

    public init() {}

    /// The clusters of all waves, in their order.
    public var clusters: [WaveCluster] { waves.flatMap(\.clusters) }

    public static let fields: [Field<EtcdRolloutStatus>] = [
        Field("phase", \.phase, "The phase of the rollout."),
        Field("reason", \.reason, "The reason for the phase, in one word for programs."),
        Field("message", \.message, "What the rollout does or waits for."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that the status is based on."),
        Field("wave", \.wave, "The name of the present wave; empty after the last one."),
        Field(
            "changeID", \.changeID,
            "The ID of the changes that a standing rollout works on. Each further change of a cluster gives a new one."),
        Field(
            "division", \.division, "A digest of the names, selectors and percentages of a standing rollout's waves."),
        Field("counts", \.counts, "The numbers of clusters by their state."),
        Field("startTime", \.startTime, "When the clusters were selected."),
        Field("stalledTime", \.stalledTime, "Since when the rollout waits for clusters or evidence without progress."),
        Field("completionTime", \.completionTime, "When the rollout ended."),
        Field("stop", \.stop, "The last time that the rollout stopped by itself."),
        Field("waves", \.waves, "The waves with their clusters. A dry run returns them too."),
        Field("formerValues", \.formerValues, "The merge patches that undo the change; each cluster names its own."),
        Field(
            "conditions", \.conditions, "The conditions: Ready is True when all waves have passed.", .keyed(by: "type")),
    ]
}

/// The numbers of a rollout's clusters by their state.
public struct WaveCounts: Structure {
    public var total: Int = 0
    public var pending: Int = 0
    public var changing: Int = 0
    public var changed: Int = 0
    public var unchanged: Int = 0
    public var failed: Int = 0
    public var skipped: Int = 0
    public var edited: Int = 0
    public var reverted: Int = 0

    public init() {}

    public init(_ clusters: some Sequence<WaveCluster>) {
        for cluster in clusters {
            total += 1
            switch cluster.state {
            case .pending: pending += 1
            case .changing, .reverting: changing += 1
            case .changed: changed += 1
            case .unchanged: unchanged += 1
            case .failed: failed += 1
            case .skipped: skipped += 1
            case .edited: edited += 1
            case .reverted: reverted += 1
            }
        }
    }

    /// The numbers with the names of their fields, without the total.
    public var byState: [(state: String, count: Int)] {
        [
            ("changed", changed), ("changing", changing), ("pending", pending), ("unchanged", unchanged),
            ("failed", failed), ("skipped", skipped), ("edited", edited), ("reverted", reverted),
        ]
    }

    /// The numbers that are not 0, such as `3 changed, 9 pending`.
    public var text: String {
        total == 0
            ? "no clusters" : byState.filter { $0.count > 0 }.map { "\($0.count) \($0.state)" }.joined(separator: ", ")
    }

    public static let fields: [Field<WaveCounts>] = [
        Field("total", \.total, "All selected clusters."),
        Field("pending", \.pending, "The clusters that wait for their turn."),
        Field("changing", \.changing, "The clusters that are being changed or reverted."),
        Field("changed", \.changed, "The clusters that the rollout has changed."),
        Field("unchanged", \.unchanged, "The clusters that had the change already."),
        Field("failed", \.failed, "The clusters whose change failed."),
        Field("skipped", \.skipped, "The clusters that are left out."),
        Field("edited", \.edited, "The clusters in which a user's edit has won."),
        Field("reverted", \.reverted, "The clusters that have their former values again."),
    ]
}

/// Why an ``EtcdRollout`` has stopped by itself.
public struct WaveStop: Structure {
    public var number: Int = 0
    public var time: Timestamp?
    public var reason: String = ""
    public var cluster: String = ""
    public var message: String = ""
    public var acceptedTime: Timestamp?

    public init() {}

    public static let fields: [Field<WaveStop>] = [
        Field("number", \.number, "How often the rollout has stopped; spec.acceptedStop names it to continue."),
        Field("time", \.time, "When the rollout stopped."),
        Field(
            "reason", \.reason,
            "The reason: ChangeFailed, MemberEnded, NewFindings, RequestsFail, FewerWrites, BackupFails, Slower or "
                + "NothingObserved."),
        Field("cluster", \.cluster, "The cluster that caused the stop, as NAMESPACE/NAME."),
        Field("message", \.message, "What happened to that cluster, with figures."),
        Field("acceptedTime", \.acceptedTime, "When a user let the rollout continue."),
    ]
}
