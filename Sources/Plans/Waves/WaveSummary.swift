package import Model

/// Completes a step of an `EtcdRollout`: counts, conditions, events and the time of the next pass.
package struct WaveSummary {
    /// For how many clusters a message is stored, and how long it may be; the record must stay small.
    private static let limits: (messages: Int, length: Int) = (100, 400)

    let before: EtcdRolloutStatus
    /// Whether the rollout waits only for time or for a person.
    let isPatient: Bool
    let now: Timestamp

    func complete(_ step: inout Step<EtcdRollout, WaveEffect>) {
        var status = step.record.status
        let generation = step.record.metadata.generation
        status.observedGeneration = generation
        status.counts = WaveCounts(status.waves.lazy.flatMap(\.clusters))
        let isMoved = status.counts != before.counts || status.wave != before.wave
        let isWorking = [.pending, .progressing, .waiting, .reverting].contains(status.phase) && !isPatient
        status.stalledTime = isWorking ? (isMoved ? nil : before.stalledTime) ?? now.wholeSeconds : nil
        if status.phase != before.phase { status.completionTime = status.phase.isFinal ? now.wholeSeconds : nil }
        let isReady = status.phase == .completed && status.reason == "Completed"
        let isUnderway = !status.phase.isFinal && ![.paused, .stopped].contains(status.phase)
        for (type, isTrue) in [(ConditionType.ready, isReady), (.progressing, isUnderway)] {
            status.conditions.set(
                Condition(type, isTrue ? .true : .false, reason: status.reason, message: status.message), at: now,
                generation: generation)
        }
        announce(status, &step)
        var counts: [Bool: Int] = [:]
        status.update { entry in
            guard !entry.message.isEmpty else { return }
            // Skipped clusters must not use up the messages of those that hold the rollout up.
            let isOver = entry.state == .skipped || entry.state == .edited
            counts[isOver, default: 0] += 1
            if counts[isOver, default: 0] > Self.limits.messages / 2 {
                entry.message = ""
            } else if entry.message.utf8.count > Self.limits.length {
                entry.message = String(entry.message.prefix(Self.limits.length))
            }
        }
        step.record.status = status
        // A pass reads the records of all clusters, so a large fleet gets fewer.
        let interval: Duration = .seconds(min(15, max(2, status.counts.total / 100)))
        if step.record.isOver {
            step.next = .settled
        } else if status.phase.isFinal, step.record.spec.isStanding {
            step.next = .again(after: .seconds(60), because: "a cluster may have a change")
        } else if status.phase == .pending || status.phase == .stopped && before.phase == .stopped {
            step.next = .again(after: .seconds(15), because: "a person must act")
        } else {
            step.next = .again(after: isMoved ? interval / 10 : interval, because: "the clusters are observed")
        }
    }

    private func announce(_ status: EtcdRolloutStatus, _ step: inout Step<EtcdRollout, WaveEffect>) {
        if before.startTime != status.startTime { step.normal("Selected", status.counts.text) }
        if let stop = status.stop, stop.number == before.stop?.number, stop.acceptedTime != before.stop?.acceptedTime {
            step.normal("Resumed", "the stop because of \(stop.cluster) is accepted")
        } else if before.phase == .paused, !step.record.spec.paused {
            step.normal("Resumed", "spec.paused is false again")
        }
        for (old, new) in zip(before.waves, status.waves) {
            if old.startTime == nil, new.startTime != nil {
                step.normal("WaveStarted", "wave \(new.name) begins: \(WaveCounts(old.clusters).text)")
            }
            if old.completionTime == nil, new.completionTime != nil, !new.clusters.isEmpty || status.changeID.isEmpty {
                step.normal("WavePassed", "wave \(new.name) has passed: \(WaveCounts(new.clusters).text)")
            }
            for (former, entry) in zip(old.clusters, new.clusters) where former.name == entry.name {
                let text = { "\(entry.name): \(entry.message)" }
                if entry.reason == WaveTurns.noWayBack, former.reason != entry.reason {
                    step.warning(entry.reason, text())
                } else if former.state != entry.state, [.failed, .edited, .skipped].contains(entry.state) {
                    step.warning("Cluster\(entry.state.rawValue)", text())
                }
            }
        }
        if status.reason == "ApprovalNeeded", before.message != status.message {
            step.normal(status.reason, status.message)
        } else if status.phase == .stopped, status.stop?.number != before.stop?.number {
            step.warning("Stopped", status.message)
        } else if status.phase != before.phase, status.phase.isFinal || [.paused, .reverting].contains(status.phase) {
            step.normal(status.phase.rawValue, status.message)
        }
    }

    /// Whether only the time of a soak or the words about clusters have changed, which need not be written at once.
    package static func isRoutine(_ status: EtcdRolloutStatus, since base: EtcdRolloutStatus) -> Bool {
        guard status.waves.count == base.waves.count else { return false }
        var quiet = status
        for (wave, own) in base.waves.enumerated() where own.clusters.count == status.waves[wave].clusters.count {
            (quiet.waves[wave].soaked, quiet.waves[wave].observedTime) = (own.soaked, own.observedTime)
            for (index, entry) in own.clusters.enumerated() {
                quiet.waves[wave].clusters[index].message = entry.message
                if entry.state == .changing { quiet.waves[wave].clusters[index].reason = entry.reason }
            }
        }
        return quiet == base
    }
}
