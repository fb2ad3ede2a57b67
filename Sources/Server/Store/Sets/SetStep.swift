internal import Model

/// A write of a set, with its place among the writes as they were given.
struct SetStep: Sendable {
    let index: Int
    let write: ProposedWrite

    /// What etcd takes in one transaction by default, with a reserve: 1.5 MiB, and 60 times 60 operations.
    private static let partLimit: (bytes: Int, count: Int) = (1_450_000, 3_600)
    /// The bytes of a record's key, and of the metadata and the first status that the store adds.
    private static let overhead: Int = 400

    /// The kinds that others need, in the order of writing; a rollout paces the changes of clusters.
    private static let first: [Kind] = [
        Namespace.kind, Role.kind, RoleBinding.kind, AccessToken.kind, Secret.kind, EtcdRelease.kind,
        EtcdHostPool.kind, EtcdHost.kind, EtcdRollout.kind, EtcdCluster.kind,
    ]

    /// Orders writes so that a record comes after those that it needs, and is deleted before them.
    static func ordered(_ writes: [ProposedWrite]) -> [SetStep] {
        let ranks: [Int] = writes.map { write in
            let kind: Kind = write.id.kind
            // An approved migration cannot be taken back, so it follows all other writes.
            let rank: Int = first.firstIndex(of: kind) ?? first.count + (kind == EtcdMigration.kind ? 1 : 0)
            return write.isDeletion ? Int.max - rank : rank
        }
        return writes.indices.sorted { (ranks[$0], $0) < (ranks[$1], $1) }.map { SetStep(index: $0, write: writes[$0]) }
    }

    /// How many of the first steps probably fit into one commit of a shared log; at least one, if there is one.
    static func fitting(_ steps: ArraySlice<SetStep>) -> Int {
        var room: Int = partLimit.bytes
        let fitting: ArraySlice<SetStep> = steps.prefix(partLimit.count).prefix { step in
            room -= overhead + (step.write.future?.json.count ?? 0)
            return room >= 0
        }
        return max(fitting.count, min(1, steps.count))
    }
}

/// The results of steps, by the indexes of their writes.
enum StepResults: Sendable {
    case made([Int: Record])
    /// These steps fail, so none was made.
    case failed([Int: StoreError])

    var isMade: Bool { if case .made = self { true } else { false } }

    var outcome: SetOutcome {
        switch self {
        case .made(let records): .committed(records.sorted { $0.key < $1.key }.map(\.value))
        case .failed(let failures): .refused(failures)
        }
    }
}
