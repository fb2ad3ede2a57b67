package import Model

/// Judges a cluster that a move has left: whether a client still uses it, and whether a rollback lacks it.
package struct RetirementJudge {
    /// The controller stores its check of a retired cluster only every few minutes.
    private static let longestSilence: Duration = .seconds(900)

    private let cluster: EtcdCluster
    private let retirement: ClusterRetirement
    /// Nil if it is deleted, or if the reader has not listed it.
    private let migration: EtcdMigration?
    private let now: Timestamp

    /// Nil unless the cluster is retired.
    package init?(of cluster: EtcdCluster, _ migrations: [EtcdMigration], at now: Timestamp) {
        guard let retirement = cluster.status.retirement else { return nil }
        self.cluster = cluster
        self.retirement = retirement
        self.now = now
        migration = migrations.first { $0.metadata.uid == retirement.migrationUID }
    }

    /// Whether the last check is too old to know who uses the cluster.
    package var isStale: Bool { staleness != nil }

    package var findings: [Finding] {
        switch retirement.state {
        case .releasing: retirement.message.isEmpty ? [] : [unfinished("is not released")]
        case .returning: []
        case .answering, .stopped: [ownWrites, staleness].compactMap(\.self) + (isStale ? [] : uses)
        }
    }

    private var name: String { cluster.metadata.name }
    private var isImported: Bool { cluster.spec.provider == .imported }

    private var ownWrites: Finding? {
        guard retirement.hasOwnWrites, let known = retirement.revision, let seen = retirement.seenRevision else {
            return nil
        }
        let message: String =
            "\(name) is retired, but has changed from revision \(known) to \(seen); "
            + "\(retirement.successor) does not have these writes"
        return Finding(.retiredClusterChanged, .critical, message, remedy: remedyForWrites)
    }

    private var remedyForWrites: Remedy {
        var remedy: Remedy = "Connect all clients to \(retirement.successor)."
        if let migration, migration.status.phase == .completed, migration.status.frozenRevision != nil {
            return remedy + " To copy the writes and release \(name), run \(migration.sourceRelease)."
        }
        let release: ShellCommand = retirement.releaseCommand(for: cluster.metadata)
        if let migration {
            remedy += " Run \(migration.metadata.command("delete em \(migration.metadata.name)")), then \(release)."
        } else {
            remedy += " Once the migration \(retirement.migration) is deleted, run \(release)."
        }
        remedy += " Compare both clusters, and copy the keys that you need to \(retirement.successor)."
        remedy += " If you need none, run \(cluster.metadata.command("delete ec \(name) --unprotect"))."
        return remedy
    }

    /// Stopped members need no check.
    private var staleness: Finding? {
        guard retirement.state == .answering, let time = retirement.lookTime ?? retirement.time,
            now - time > Self.longestSilence
        else { return nil }
        return Finding(
            .statusStale, .warning,
            "the retired cluster was last checked \((now - time).ageText) ago; whether clients use it is unknown",
            remedy: ClusterJudge.controllerRemedy)
    }

    /// The ways in which clients can still use the cluster.
    private var uses: [Finding] {
        // An Imported cluster that does not answer has been stopped, as its finding advised.
        guard !isImported || retirement.answers == true else { return [] }
        let isOpen: Bool =
            retirement.answers == true && !retirement.freezeTag.isEmpty
            && [.lifted, .notFrozen].contains(retirement.freezeState)
        let open: [Finding] =
            isOpen || !retirement.message.isEmpty
            ? [unfinished(isOpen ? "is retired, but not frozen" : "is not fully retired")] : []
        return isImported ? open + [readers] : open
    }

    private func unfinished(_ problem: String) -> Finding {
        let cause: String = retirement.message.isEmpty ? "" : ": \(retirement.message)"
        var remedy: Remedy = "Run \(cluster.metadata.command("describe ec \(name)")) to see its events, and remove the "
        remedy += "cause. The controller retries."
        if isImported, retirement.isAtRest { remedy += " Or stop all members of \(name)." }
        return Finding(.retirementIncomplete, .warning, "\(name) \(problem)\(cause)", remedy: remedy)
    }

    private var readers: Finding {
        var remedy: Remedy = "Connect all clients to \(retirement.successor); "
        remedy += "\(cluster.metadata.command("endpoints \(retirement.successor)")) shows its addresses. Then stop "
        remedy += "all members of \(name), so that a forgotten client gets an error. Keep their data for a rollback."
        guard let time = retirement.readTime else {
            return Finding(
                .retiredClusterAnswers, .info,
                "\(name) is retired, but still answers, so a forgotten client would get old values", remedy: remedy)
        }
        return Finding(
            .retiredClusterRead, .warning,
            "clients still read at \(name), last seen \(max(.zero, now - time).ageText) ago; it is retired, so they "
                + "get old values, and their watches stay silent", remedy: remedy)
    }
}

extension EtcdMigration {
    /// The command that ends the retirement of the source, and copies its later writes.
    var sourceRelease: ShellCommand {
        var change: Value = ["cutover": ["source": "Released"]]
        if spec.wayBack { change["wayBack"] = false }
        let patch: Value = ["spec": change]
        return metadata.command("patch em \(metadata.name) -p \(patch.json)")
    }
}
