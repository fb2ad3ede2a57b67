package import Model

/// What the job of a cluster's ``SealingStage`` has found last.
package struct SealingResult: Sendable {
    /// The policy that the job has worked with.
    let policy: BackupPolicy
    /// The request that it has answered; nil if it has only listed the storages.
    let request: SealingRequest?
    let storages: [Exposure]

    package init(by policy: BackupPolicy, answering request: SealingRequest?, _ storages: [Exposure]) {
        (self.policy, self.request, self.storages) = (policy, request, storages)
    }

    /// The time until the storages are listed again.
    ///
    /// Nothing is stored without the encryption that a record asks for, so only retention and people change the result.
    package var pause: Duration {
        if storages.contains(where: { $0.objects + $0.versions > 0 || $0.withFormerKey != nil }) {
            return .seconds(3600)
        }
        return .seconds(storages.contains { $0.doubt != nil || $0.keyDoubt != nil } ? 900 : 86_400)
    }

    var condition: Condition {
        var tally: SealingTally = SealingTally()
        for storage in storages { tally.add(storage.sealing) }
        let exposed: [String] = storages.compactMap(Self.sentence)
        let doubt: String? = storages.lazy.compactMap(\.doubt).first
        var parts: [String] = exposed
        if request != nil {
            parts.insert(
                "encrypted \(tally.sealed.counted("object")), and removed "
                    + tally.removed.counted("deleted version"), at: 0)
        }
        if let doubt { parts.append("the rest is unknown: \(doubt)") }
        if exposed.isEmpty, doubt == nil { parts.append("nothing in the storages can be read without a key") }
        let former: [String] = storages.compactMap { storage in
            storage.withFormerKey.map { "\(storage.location) has objects with a former key, such as \($0)" }
        }
        let keyDoubt: String? = storages.lazy.compactMap(\.keyDoubt).first
        parts += former
        if let keyDoubt { parts.append("not all keys are known: \(keyDoubt)") }
        if let obstacle = tally.obstacle { parts.append("could not seal all: \(obstacle)") }
        let (status, reason): (ConditionStatus, String) =
            if !exposed.isEmpty {
                (.false, "PlainObjects")
            } else if doubt != nil {
                (.unknown, "StorageUnavailable")
            } else if !former.isEmpty {
                (.true, SealingRequest.formerKeysReason)
            } else if tally.obstacle != nil {
                (.true, "SealingIncomplete")
            } else {
                (.true, keyDoubt == nil ? SealingRequest.completeReason : SealingRequest.unknownKeysReason)
            }
        return Condition(.encrypted, status, reason: reason, message: parts.joined(separator: "; "))
    }

    private static func sentence(about storage: Exposure) -> String? {
        guard storage.objects + storage.versions > 0 else { return nil }
        let kinds: [String] = [(storage.objects, "object"), (storage.versions, "deleted version")].filter { $0.0 > 0 }
            .map { $0.counted($1) }
        let lock: String = storage.lockedUntil.map { ", locked until \($0.wholeSeconds)" } ?? ""
        return "\(kinds.joined(separator: " and ")) in \(storage.location) can be read without a key "
            + "(the newest is \(storage.newest)\(lock))"
    }
}

/// Shows whether all that a cluster has stored is encrypted as its record asks, and answers a ``SealingRequest``.
///
/// One lasting job lists the storages and seals them. A new policy, Secret or request replaces it.
package enum SealingStage: ClusterStage {
    package typealias Facts = JobState<SealingResult, Void>

    package enum Effect: Sendable, Equatable {
        case start
        /// Cancels the job if it runs, and drops its result.
        case end
    }

    /// The request that the job of a cluster is to answer now.
    package static func request(of cluster: EtcdCluster) -> SealingRequest? {
        SealingRequest.obstacle(in: cluster) == nil ? SealingRequest(of: cluster) : nil
    }

    package static func step(_ cluster: EtcdCluster, _ job: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        guard let policy = cluster.spec.backup, policy.encryption != nil, BackupStep.hasFormed(cluster) else {
            if job.isUnderway || job.hasEnded { step.effects = [.end] }
            if cluster.status.conditions[.encrypted] != nil {
                step.record.status.conditions.removeAll { $0.type == .encrypted }
            }
            // The request must not remove anything months later, when encryption is turned on again.
            if cluster.spec.backup?.encryption == nil, SealingRequest(of: cluster) != nil {
                step.record.metadata.annotations[SealingRequest.key] = nil
            }
            return step
        }
        switch job {
        case .absent: step.effects = [.start]
        case .succeeded, .failed, .cancelled: step.effects = [.end, .start]
        case .running(let result?) where result.policy == policy && result.request == request(of: cluster):
            take(result, &step, at: pass.now)
        case .waiting, .running: break
        }
        return step
    }

    private static func take(_ result: SealingResult, _ step: inout Step<EtcdCluster, Effect>, at now: Timestamp) {
        let (condition, generation): (Condition, Int64?) = (result.condition, step.record.metadata.generation)
        // A storage that does not answer has not become better.
        let known: Condition? = step.record.status.conditions[.encrypted]
        let isKnownBad: Bool =
            result.request == nil
            && result.storages.contains {
                known?.reason == SealingRequest.formerKeysReason
                    ? !$0.isListed || $0.keyDoubt != nil : known?.status == .false && !$0.isListed
            }
        guard condition.status == .false || !isKnownBad else { return }
        step.record.status.conditions.set(condition, at: now, generation: generation)
        guard let request = result.request else { return }
        step.record.metadata.annotations[SealingRequest.key] = nil
        if request.isMet(by: condition) {
            step.normal("BackupsSealed", condition.message)
        } else {
            step.warning("SealingIncomplete", condition.message)
        }
    }
}
