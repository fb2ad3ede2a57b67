import Model

extension RecordDescription {
    /// Describes a migration: its phase, the progress of the destination, and the result of the last comparison.
    func migration(_ migration: EtcdMigration) -> [String] {
        let status = migration.status
        var rows: [(String, String)] = [
            ("Source", migration.spec.sourceRef.name), ("Destination", migration.spec.destinationRef.name),
            ("Method", migration.spec.method.rawValue),
            ("Phase", status.phase.rawValue + (status.message.isEmpty ? "" : ": \(status.message)")),
        ]
        let optional: [(String, String?)] = [
            ("Source ID", status.sourceClusterID), ("Applied", status.applied.map { "revision \($0) of the source" }),
            ("Newest", status.sourceRevision.map { newest($0, status) }),
            (
                "Behind",
                status.lagRevisions.map { count in
                    count.counted("revision") + (status.lag.map { ", \($0.readableText)" } ?? "")
                }
            ),
            ("Rate", status.rate.map { "\($0) a second" }), ("Keys", status.keys.map { "\($0) copied" }),
            ("Refills", status.seeding > 1 ? "\(status.seeding - 1); last reason: \(status.reseedReason)" : nil),
            ("Next refill", status.nextFillTime.flatMap { $0 > now ? "at \(moment($0))" : nil }),
            ("Frozen", status.freezeTime.map { "since \(moment($0))" }), ("Write pause", status.pause?.readableText),
            ("API server", status.apiServerFlag),
            (
                "Late writes",
                status.lateWrites.flatMap { late in
                    guard late.carried > 0 || !late.conflicts.isEmpty else { return nil }
                    let conflicts =
                        late.conflicts.isEmpty
                        ? "" : "; \(late.conflictCount) in conflict: \(late.conflicts.joined(separator: ", "))"
                    return "\(late.carried) copied from the source\(conflicts)"
                }
            ),
            ("Removed", status.removedKeys.map { "\($0.counted("key")) from the source" }),
            ("Not counted", status.rollback?.countFailure),
            ("Reverses", migration.spec.reverses.map { "EtcdMigration \($0.name), whose way back this is" }),
            ("Leases", status.leases.map(leases)),
            ("Way back", migration.wayBackSummary),
            ("Retired", status.retiredCluster), ("Rollback", rollback(of: migration)),
            ("Cut-overs", status.cutoverFailures > 0 ? "\(status.cutoverFailures) failed and were undone" : nil),
            ("Started", status.startTime.map { moment($0) }), ("Finished", status.completionTime.map { moment($0) }),
        ]
        rows += optional.compactMap { name, value in value.flatMap { $0.isEmpty ? nil : (name, $0) } }
        return facts(rows) + section("Risks", risks(of: migration)) + section("Comparison", proof(status.proof))
    }

    /// The revision of the source; without a lag, it is not read any more and only a lower bound.
    private func newest(_ revision: Int64, _ status: EtcdMigrationStatus) -> String {
        guard status.lagRevisions == nil else { return "revision \(revision) at the source" }
        return "at least revision \(revision) at the source" + (status.sourceTime.map { ", seen \(age($0)) ago" } ?? "")
    }

    private func leases(_ leases: MigrationLeases) -> String {
        let (carried, renewed): (String?, String?) = (leases.carried?.description, leases.renewedAtSource?.description)
        return "carried: \(carried ?? "unknown"); still renewed at \(leases.from): \(renewed ?? "unknown"); "
            + "ended by the move: \(leases.ended)"
    }

    private func rollback(of migration: EtcdMigration) -> String? {
        let destination: String = migration.spec.destinationRef.name
        if migration.isRollbackRefused {
            let writes: String =
                migration.status.rollbackLoss?.writes?.counted("write") ?? "an unknown number of writes"
            return "refused, because it would lose \(writes) to \(destination); to accept that, "
                + migration.acceptance(of: [.lostWrites])
        }
        guard let end = migration.status.rollbackUntil else { return nil }
        guard end >= now else { return "rejected since \(moment(end)); spec.rollbackWindow sets this time" }
        let result: String =
            if migration.acceptsLostWrites {
                "it loses the writes that only \(destination) has, because spec.acceptedRisks has LostWrites"
            } else if migration.status.wayBack?.isActive == true {
                "it keeps all writes"
            } else {
                "it is refused if it would lose writes to \(destination)"
            }
        return "possible until \(moment(end)); \(result)"
    }

    /// Each risk with the way to remove it, and the step that accepts the open ones.
    private func risks(of migration: EtcdMigration) -> [String] {
        let open: [MigrationRiskType] = migration.openRisks.map(\.type)
        let lines: [String] = migration.status.risks.flatMap { (risk: MigrationRisk) -> [String] in
            guard open.contains(risk.type) else { return ["\(risk.type.rawValue) (accepted): \(risk.message)"] }
            return ["\(paint(.yellow, risk.type.rawValue)): \(risk.message)", "  To remove it: \(risk.remedy)"]
        }
        return open.isEmpty ? lines : lines + ["To continue anyway, \(migration.acceptance(of: open))"]
    }

    private func proof(_ proof: MigrationProof?) -> [String] {
        guard let proof else { return ["none yet"] }
        let style: Paint.Style =
            switch proof.verdict {
            case .equal: .green
            case .different: .red
            case .unknown: .magenta
            }
        let when = proof.time.map { ", \(age($0)) ago" } ?? ""
        var lines = [paint(style, proof.verdict.rawValue) + ": \(proof.message)\(when)"]
        let figures: [(String, String?)] = [
            ("revision", proof.revision.map { String($0) }), ("keys", proof.keys.map { String($0) }),
            ("leases", proof.leases.map { String($0) }), ("HashKV", proof.hashKV.map { String($0) }),
            ("members", proof.members.map { String($0) }), ("duration", proof.duration?.readableText),
        ]
        let text = figures.compactMap { name, value in value.map { "\(name) \($0)" } }.joined(separator: ", ")
        if !text.isEmpty { lines.append(text) }
        guard !proof.differences.isEmpty else { return lines }
        var table = TextTable(["CODE", "SUBJECT", "DIFFERENCE"])
        for difference in proof.differences.prefix(50) {
            table.add([.init(difference.code), .init(difference.subject), .init(difference.message)])
        }
        lines += table.lines(paint)
        let more = proof.differenceCount - Int64(min(50, proof.differences.count))
        return more > 0 ? lines + ["and \(more) more; \"lodestone get em NAME -o yaml\" lists up to 100"] : lines
    }
}

extension EtcdMigration {
    /// The state of the way back in one line; nil if there is none and none is planned.
    var wayBackSummary: String? {
        guard let wayBack = status.wayBack else {
            return spec.keepsWayBack && spec.cutover.mode != .never && !status.phase.isOver
                ? "begins at the cut-over" : nil
        }
        let lag: String =
            wayBack.state == .recording
            ? wayBack.recorded.map { " (up to revision \($0))" } ?? ""
            : wayBack.lagRevisions.map { " (\($0.counted("revision")) behind)" } ?? ""
        return wayBack.state.rawValue + lag + (wayBack.message.isEmpty ? "" : ": \(wayBack.message)")
    }
}
