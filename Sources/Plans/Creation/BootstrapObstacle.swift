import Inspectors
import Model

/// Why a new cluster gets no members yet, with the ways on.
enum BootstrapObstacle {
    /// The spec does not say what to do with the backups of another controller.
    case undecided(StoredIncarnation)
    /// A migration has moved the clients of the former cluster to another one, which has the newer data.
    case retired(StoredIncarnation)
    case unread(BootstrapSurvey.Failure)
    /// A storage no longer shows the backups that it had.
    case vanished(location: String)
    /// Several incarnations ran at the same time, or the annotation names none of them.
    case unclear([StoredIncarnation], named: String?)
    case encrypted(location: String, key: String)
    case answering(url: String)
    /// A former cluster has shown that it runs, and has not been quiet for long enough.
    case active(location: String, until: Timestamp)
    /// The last write is so recent that another one may follow.
    case watching(location: String, until: Timestamp)

    /// The reason of the condition Ready.
    var reason: String {
        switch self {
        case .undecided: "BackupsExist"
        case .retired: "FormerClusterRetired"
        case .unread, .vanished: "BackupsUnknown"
        case .unclear: "IncarnationUnclear"
        case .encrypted: "KeyMissing"
        case .answering, .active: "FormerClusterRuns"
        case .watching: "WatchingStorage"
        }
    }

    /// When the storages are read again; a change of the record does not wait for that.
    var pause: Duration {
        switch self {
        case .undecided, .retired, .unclear, .encrypted: .seconds(60)
        case .unread, .vanished, .answering, .active: .seconds(10)
        case .watching: .seconds(4)
        }
    }

    /// What was found.
    func problem(of cluster: ObjectMeta) -> String {
        let former: String = "a former cluster \(cluster.name)"
        let stop: String = "no member is started"
        switch self {
        case .undecided(let stored):
            return "\(stop), because \(stored.location) has backups of \(former) that this controller never knew "
                + "(\(stored.summary))"
        case .retired(let stored):
            return "\(stop), because a migration has moved the clients of \(former) to another cluster, so the backups "
                + "in \(stored.location) have old data (\(stored.summary))"
        case .unread(let failure):
            return "\(stop), because \(failure.field) cannot be read and may have backups of \(former): "
                + failure.problem.withoutFullStop
        case .vanished(let location): return "\(stop), because \(location) no longer shows the backups of \(former)"
        case .unclear(let choices, let named):
            let cause: String =
                named.map { "no storage has the incarnation \($0)" }
                ?? "several former clusters \(cluster.name) have stored backups at the same time"
            return "\(stop), because \(cause); stored are \(choices.map { "\($0.name) (\($0.summary))" }.listed)"
        case .encrypted(let location, let key):
            return "\(stop), because the backups of \(former) in \(location) need the key \"\(key)\""
        case .answering(let url): return "\(stop), because a member of \(former) still answers at \(url)"
        case .active(let location, let end):
            return "\(stop), because \(former) with backups in \(location) ran a moment ago; it must stay silent "
                + "until \(end.wholeSeconds)"
        case .watching(let location, let end):
            return "the restore begins at \(end.wholeSeconds), unless \(former) still writes to \(location)"
        }
    }

    /// The way to the stored data, and the way without it; nil if the wait ends by itself.
    func remedy(for cluster: ObjectMeta) -> Remedy? {
        func command(_ policy: BootstrapPolicy) -> ShellCommand {
            cluster.patchCommand(["spec": ["bootstrap": .string(policy.rawValue)]])
        }
        var remedy: Remedy
        switch self {
        case .undecided: remedy = "To restore its latest state, run \(command(.restoreOrEmpty))."
        case .retired(let stored):
            let choice: String = "\(EtcdCluster.bootstrapIncarnationKey)=\(stored.name)"
            remedy = "Remove the manifests of this cluster and of its migration. "
            remedy += "If its successor is lost, run \(cluster.command("annotate ec \(cluster.name) \(choice)"))."
        case .unread: remedy = "Repair the storage, or correct spec.backup; the cluster then continues by itself."
        case .vanished: remedy = "If a mount is missing, mount it again."
        case .unclear(let choices, _):
            remedy = "To restore one of them, run"
            for (index, stored) in choices.enumerated() {
                let choice: String = "\(EtcdCluster.bootstrapIncarnationKey)=\(stored.name)"
                let choose: ShellCommand = cluster.command("annotate ec \(cluster.name) \(choice) --overwrite")
                remedy += "\(index == 0 ? "" : " or") \(choose)"
            }
            remedy += "."
        case .encrypted:
            remedy = "Apply the key file of that cluster, and name its Secret in spec.backup.encryption.secretRef. "
            remedy += "A new key cannot read them."
        case .answering, .active:
            remedy = "Stop the former cluster, or two clusters would serve its data; the restore then begins by itself."
        case .watching: return nil
        }
        return remedy + " To start empty, run \(command(.empty))."
    }
}

extension StoredIncarnation {
    /// The figures by which a person knows it.
    var summary: String {
        "\(backups.counted("backup")), the last of \(period.upperBound.wholeSeconds)"
            + (revision > 0 ? ", up to revision \(revision)" : "")
    }
}
