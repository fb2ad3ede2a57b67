import Model

/// An `EtcdRollout` as text for people.
struct FleetRolloutText {
    /// How many clusters are listed unless all are asked for.
    private static let shown: Int = 40

    let rollout: EtcdRollout
    let text: RecordDescription

    private var status: EtcdRolloutStatus { rollout.status }

    private func name(_ cluster: String) -> String {
        let own = "\(rollout.metadata.namespace)/"
        return cluster.hasPrefix(own) ? String(cluster.dropFirst(own.count)) : cluster
    }

    private var change: String {
        guard !rollout.spec.isStanding else { return "from the manifests of the clusters" }
        let change = rollout.spec.change
        return [change.version.map { "etcd \($0)" }, change.patch?.json].compactMap(\.self).joined(separator: ", ")
            .printable
    }

    // MARK: Progress

    /// The progress, the waves, the clusters that need attention or all of them, and what a user can do.
    func progress(listsAll: Bool) -> [String] {
        var rows = [
            ("Change", change), ("Author", rollout.author?.user.printable ?? "none"),
            ("Phase", text.paint(status.phase.style, status.phase.rawValue)),
        ]
        if !status.message.isEmpty { rows.append(("Message", status.message.printable)) }
        if let start = status.startTime { rows += [("Clusters", status.counts.text), ("Started", text.moment(start))] }
        if let end = status.completionTime { rows.append(("Ended", text.moment(end))) }
        var waves = TextTable(["WAVE", "STATE", "AT ONCE", "SOAK", "CLUSTERS"], rightAligned: [2])
        for (wave, own) in zip(rollout.spec.waves, status.waves) {
            let soaked = own.completionTime == nil ? own.soaked.map { "\(min($0, wave.soak).goText) of " } : nil
            waves.add([
                .init(own.name), .init(state(of: wave, own)), .init(String(wave.atOnce)),
                .init((soaked ?? "") + wave.soak.goText), .init(WaveCounts(own.clusters).text),
            ])
        }
        return text.facts(rows) + text.section("Waves", status.waves.isEmpty ? [] : waves.lines(text.paint))
            + text.section("Clusters", clusters(listsAll: listsAll)) + text.section("Next", advice)
    }

    private func state(of wave: Wave, _ own: WaveStatus) -> String {
        if own.name == status.wave { return status.phase.rawValue }
        if own.completionTime != nil { return "Passed" }
        if status.phase.isFinal || rollout.spec.revert { return own.startTime == nil ? "Not begun" : "Not passed" }
        return rollout.lacksApproval(wave) && !own.clusters.isEmpty ? "Needs approval" : "Pending"
    }

    private func clusters(listsAll: Bool) -> [String] {
        let all = status.waves.flatMap { wave in wave.clusters.map { (wave: wave.name, entry: $0) } }
        var listed = all
        if !listsAll, all.count > Self.shown {
            let notable = all.filter { !$0.entry.reason.isEmpty || [.changing, .reverting].contains($0.entry.state) }
            let isUrgent = { (entry: WaveCluster) in
                entry.state == .failed || entry.worseTime != nil || entry.isLeftChanged
            }
            listed = Array(
                (notable.filter { isUrgent($0.entry) } + notable.filter { !isUrgent($0.entry) }).prefix(Self.shown))
        }
        var table = TextTable(["WAVE", "CLUSTER", "STATE", "REASON", "MESSAGE"])
        for (wave, entry) in listed {
            let style: Paint.Style? = entry.state == .failed || entry.worseTime != nil ? .red : nil
            table.add([
                .init(wave), .init(name(entry.name)), .init(entry.state.rawValue, style), .init(entry.reason),
                .init(entry.message),
            ])
        }
        let more = all.count - listed.count
        return (listed.isEmpty ? [] : table.lines(text.paint))
            + (more == 0
                ? [] : ["\(more.counted("cluster is", "clusters are")) not listed; see \(command("status", "--all"))"])
    }

    private func command(_ verb: String, _ more: String...) -> ShellCommand {
        rollout.metadata.command("rollout \(verb) \(rollout.metadata.name) \(more)")
    }

    /// What a user can do now, in sentences.
    var advice: [String] {
        let back: String =
            rollout.spec.isStanding
            ? "To undo the change, revert the manifests of the clusters and apply them."
            : "To undo the change, run \(command("revert"))."
        switch status.phase {
        case .stopped: return ["To accept this and continue, run \(command("resume")).", back]
        case .paused: return ["To continue, run \(command("resume"))."]
        case .aborted where status.counts.changed + status.counts.failed > 0: return [back]
        case .reverted where status.reason == "PartlyReverted":
            let show = rollout.metadata.command("get er \(rollout.metadata.name) -o yaml")
            return ["To see the former values of such a cluster, run \(show) and read status.formerValues."]
        case .waiting where !["ApprovalNeeded", "WindowClosed", "AuthorUnknown"].contains(status.reason):
            return ["To leave a cluster out, run \(command("skip", "CLUSTER"))."]
        default: return []
        }
    }

    // MARK: Plan

    /// The clusters of a dry run that cannot begin now.
    var obstacles: [WaveCluster] { status.clusters.filter { $0.state == .pending && !$0.reason.isEmpty } }

    /// Each wave with its rules, each cluster with its path and its obstacle, and the warnings.
    var plan: [String] {
        var lines = text.facts([("Change", change), ("Clusters", status.counts.text)])
        for (index, (wave, own)) in zip(rollout.spec.waves, status.waves).enumerated() {
            let windows = wave.windows.map { "\"\($0.schedule.printable)\" for \($0.duration.goText)" }
            let rules =
                (wave.approval ? ["after an approval"] : []) + ["\(wave.atOnce) at once", "soak \(wave.soak.goText)"]
                + (windows.isEmpty ? [] : ["only at \(windows.joined(separator: " or ")) (UTC)"])
            var table = TextTable(["CLUSTER", "PATH", "NOTE"])
            for entry in own.clusters {
                let path = entry.path.isEmpty ? "patch" : entry.path.joined(separator: " -> ")
                let note: TextTable.Cell =
                    switch entry.state {
                    case .pending:
                        entry.reason.isEmpty ? "" : .init("waits (\(entry.reason)): \(entry.message)", .yellow)
                    case .unchanged: "has the change already"
                    default: .init("skipped (\(entry.reason)): \(entry.message)", .dim)
                    }
                table.add([.init(name(entry.name)), .init(entry.state == .pending ? path : "-"), note])
            }
            lines += text.section(
                "Wave \(index + 1), \(own.name): \(rules.joined(separator: ", "))",
                own.clusters.isEmpty ? ["no clusters"] : table.lines(text.paint))
        }
        return lines + text.section("Warnings", warnings)
    }

    /// Each warning of a dry run once, with its clusters.
    var warnings: [String] {
        var (order, clusters): ([String], [String: [String]]) = ([], [:])
        for entry in status.clusters {
            for warning in entry.warnings {
                if clusters[warning] == nil { order.append(warning) }
                clusters[warning, default: []].append(name(entry.name))
            }
        }
        return order.map { warning in
            let names = clusters[warning] ?? []
            return
                "\(names.count > 3 ? "\(names.count) clusters" : names.joined(separator: ", ")): \(warning.printable)"
        }
    }
}

extension FleetRolloutText {
    init(_ rollout: EtcdRollout, paint: Paint) {
        self.init(rollout: rollout, text: RecordDescription(kind: EtcdRollout.kind, now: .now, paint: paint))
    }
}

extension FleetRolloutPhase {
    fileprivate var style: Paint.Style {
        switch self {
        case .completed: .green
        case .stopped: .red
        case .waiting, .paused, .aborted, .reverted: .yellow
        case .pending, .progressing, .soaking, .reverting: .bold
        }
    }
}
