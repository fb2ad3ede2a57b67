import Model

/// Why a new cluster gets no members yet, with the ways on.
enum BootstrapObstacle {
    /// The spec does not say what to do with the backups of another controller.
    case undecided(StoredIncarnation)
    case unread(BootstrapSurvey.Failure)
    /// A storage no longer shows the backups that it had.
    case vanished(location: String)
    /// Several incarnations ran at the same time, or the annotation names none of them.
    case unclear([StoredIncarnation], named: String?)
    case encrypted(StoredIncarnation)
    case answering(url: String)
    /// A former cluster has shown that it runs, and has not been quiet for long enough.
    case active(location: String, until: Timestamp)
    /// The last write is so recent that another one may follow.
    case watching(location: String, until: Timestamp)

    /// The reason of the condition Ready.
    var reason: String {
        switch self {
        case .undecided: "BackupsExist"
        case .unread, .vanished: "BackupsUnknown"
        case .unclear: "IncarnationUnclear"
        case .encrypted: "KeyMissing"
        case .answering, .active: "FormerClusterRuns"
        case .watching: "WatchingStorage"
        }
    }

    /// Whether a person must act or know; a watch ends by itself.
    var isFailure: Bool {
        if case .watching = self { false } else { true }
    }

    /// When the storages are read again; a change of the record does not wait for that.
    var pause: Duration {
        switch self {
        case .undecided, .unclear, .encrypted: .seconds(60)
        case .unread, .vanished, .answering, .active: .seconds(10)
        case .watching: .seconds(4)
        }
    }

    func message(for cluster: ObjectMeta) -> String {
        func command(_ policy: BootstrapPolicy) -> ShellCommand {
            cluster.patchCommand(["spec": ["bootstrap": .string(policy.rawValue)]])
        }
        let former: String = "a former cluster \(cluster.name)"
        let empty: String = "To start empty, run \(command(.empty))"
        let twin: String =
            "A restore would start a second cluster with its data. Stop the former cluster; the restore then begins "
            + "by itself. \(empty)"
        switch self {
        case .undecided(let stored):
            return "\(stored.location) has backups of \(former) that this controller never knew (\(stored.summary)), "
                + "so no member is started. To restore its latest state, run \(command(.restoreOrEmpty)). \(empty)"
        case .unread(let failure):
            return "\(failure.field) cannot be read and may have backups of \(former), so no member is started: "
                + "\(failure.problem.withoutFullStop). Repair or correct the storage; the cluster then continues by "
                + "itself. \(empty)"
        case .vanished(let location):
            return "\(location) no longer shows the backups of \(former), so no member is started. If a mount is "
                + "missing, mount it again. \(empty)"
        case .unclear(let choices, let named):
            let problem: String =
                named.map { "no storage has the incarnation \($0)" }
                ?? "several former clusters \(cluster.name) have stored backups at the same time"
            let ways: [String] = choices.map { stored in
                let choice: String = "\(EtcdCluster.bootstrapIncarnationKey)=\(stored.name)"
                let choose: ShellCommand = cluster.command("annotate ec \(cluster.name) \(choice) --overwrite")
                return "To restore \(stored.name) (\(stored.summary)), run \(choose). "
            }
            return "\(problem), so no member is started. \(ways.joined())\(empty)"
        case .encrypted(let stored):
            return "the backups of \(former) in \(stored.location) are encrypted, so no member is started. Apply their "
                + "key file, and name its Secret in spec.backup.encryption.secretRef. \(empty)"
        case .answering(let url): return "a member of \(former) still answers at \(url). \(twin)"
        case .active(let location, let end):
            return "\(former) with backups in \(location) ran a moment ago, and must stay silent until "
                + "\(end.wholeSeconds). \(twin)"
        case .watching(let location, let end):
            return "the restore begins at \(end.wholeSeconds), unless \(former) still writes to \(location)"
        }
    }
}

extension StoredIncarnation {
    /// The figures by which a person knows it.
    var summary: String {
        "\(backups.counted("backup")), the last of \(period.upperBound.wholeSeconds)"
            + (revision > 0 ? ", up to revision \(revision)" : "")
    }
}
