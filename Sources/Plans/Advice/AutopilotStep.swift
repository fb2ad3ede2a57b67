import Inspectors
import Model

/// Sizes the members of a cluster within the bounds of `spec.autopilot`, and shows the other advice.
///
/// The step only stores values in the status. The next pass sees them in the spec, and ``ClusterPlan`` gives them to one
/// member after the other like any other settings. All that the autopilot remembers is in the record.
struct AutopilotStep {
    typealias Result = Step<EtcdCluster, Never>
    private typealias Dimension = Sizing.Dimension

    /// How long a value stays before it is lowered, and before a change that failed is tried again.
    private static let longPause: Duration = .days(7)
    private static let failure: String = "ChangeFailed"

    private var step: Result
    private var state: ClusterAutopilotStatus
    private let facts: AutopilotFacts
    private let room: AutopilotRoom

    private var cluster: EtcdCluster { facts.evidence.cluster }
    private var now: Timestamp { facts.evidence.now }

    /// Takes the step.
    ///
    /// - Parameters:
    ///   - step: The step so far, whose spec has the values of the autopilot.
    ///   - facts: The facts; nil without `spec.autopilot`.
    ///   - declared: The values in the stored spec.
    static func take(_ step: inout Result, _ facts: AutopilotFacts?, declared: AutopilotSettings) {
        guard let facts, let mode = step.record.spec.autopilot?.mode else {
            if step.record.status.autopilot?.settings ?? AutopilotSettings() != AutopilotSettings() {
                step.normal("AutopilotEnded", "spec.autopilot was removed; the members get the values of the spec")
            }
            step.record.status.autopilot = nil
            return
        }
        var pilot = AutopilotStep(
            step: step, state: step.record.status.autopilot ?? ClusterAutopilotStatus(), facts: facts,
            room: AutopilotRoom(cluster: facts.evidence.cluster, hosts: facts.hosts))
        pilot.followEdits(declared)
        let settings = pilot.state.settings
        pilot.steer(in: mode)
        step = pilot.step
        step.record.status.autopilot = pilot.state
        guard pilot.state.settings != settings else { return }
        step.next = .again(after: .zero, because: "the decision of the autopilot is stored before it is carried out")
    }

    /// Gives up the own value of each field that was edited.
    private mutating func followEdits(_ declared: AutopilotSettings) {
        guard state.editTime == nil || state.declared != declared else { return }
        for dimension in Dimension.allCases where state.declared[dimension] != declared[dimension] {
            guard let own = state.settings[dimension] else { continue }
            state.settings[dimension] = nil
            record(dimension, from: own, to: present(dimension), "SpecEdited", "the spec has a new value")
        }
        (state.declared, state.editTime, state.adviceTime) = (declared, now.wholeSeconds, nil)
    }

    private mutating func steer(in mode: AutopilotMode) {
        let running = cluster.plannedMembers.compactMap { $0.formerSettings ?? $0.settings }
        if state.isUrgent, running.map(state.settings.grown) == running { state.isUrgent = false }
        guard mode != .off else {
            (state.advice, state.adviceTime, state.obstacle, state.message) = ([], nil, "", "")
            return
        }
        let advisor = Advisor(facts.evidence)
        let sizings = advisor.sizings
        if facts.isReview {
            let advice = advisor.advice
            for new in advice where mode == .advise && !state.advice.contains(where: { $0.reason == new.reason }) {
                step.normal("AutopilotAdvises", "\(new.message): \(new.evidence)")
            }
            (state.advice, state.adviceTime) = (advice, now.wholeSeconds)
        } else if sizings.contains(where: { new in !state.advice.contains { $0.reason == new.reason } }) {
            state.adviceTime = nil
        }
        var hindrance: Hindrance?
        if mode == .apply, !takeBackFailure() { hindrance = apply(sizings) }
        // Only a review knows everything that is hindered; between two of them, a message keeps its figures.
        guard facts.isReview || hindrance.map({ $0.reason != state.obstacle }) ?? false else {
            return
        }
        if let hindrance, hindrance.isLasting, hindrance.reason != state.obstacle {
            step.warning("AutopilotLimited", hindrance.message)
        }
        (state.obstacle, state.message) = (hindrance?.reason ?? "", hindrance?.message ?? unknown)
    }

    /// Names the subjects that this review could not judge, so that no advice does not look like no need.
    private var unknown: String {
        let advisor = Advisor(facts.evidence)
        let subjects = Advice.Subject.allCases.filter {
            if case .unknown = advisor.opinion(on: $0) { true } else { false }
        }
        guard !subjects.isEmpty else { return "" }
        return "not enough measurements yet for advice on \(subjects.map(\.rawValue).joined(separator: ", "))"
    }

    // MARK: Changes

    /// Why a change is not made now.
    private struct Hindrance {
        let reason: String
        let message: String
        /// Whether it ends only when a person acts.
        var isLasting: Bool = false
    }

    /// Makes all urgent changes, or else the first other one; returns what hinders the most important of the rest.
    private mutating func apply(_ sizings: [Sizing]) -> Hindrance? {
        var hindrances: [Hindrance] = []
        let wishes =
            sizings.filter(\.isUrgent) + (facts.isReview ? returnsIntoBounds : []) + sizings.filter { !$0.isUrgent }
        let settings = state.settings
        for wish in wishes where wish.isUrgent || state.settings == settings {
            guard let present = wish.present, let bounds = room.bounds(of: wish.dimension), !isOverruled(wish) else {
                continue
            }
            let (dimension, ceiling) = (wish.dimension, room.ceiling(of: wish.dimension))
            let need = "the \(dimension.noun) should be \(dimension.text(wish.wanted)) (\(wish.evidence))"
            var amount = min(wish.wanted, max(ceiling?.amount ?? present, present))
            if wish.wanted > present {
                // A little more room on a host is not worth the restarts; the last step to the user's bound is.
                if let ceiling, amount <= present || amount < min(present + present / 10, wish.wanted, bounds.most) {
                    hindrances.append(
                        Hindrance(reason: ceiling.reason, message: "\(need), but \(ceiling.message)", isLasting: true))
                    continue
                }
            } else if wish.reason != Self.outOfBounds {
                let unit = dimension.unit
                let least = bounds.least ?? state.declared[dimension] ?? present
                amount = max(wish.wanted, (present - present / 4 + unit - 1) / unit * unit, least)
                guard amount < present else { continue }
            }
            if let wait = wait(before: wish, isLower: amount < present) {
                hindrances.append(Hindrance(reason: wait.reason, message: "\(need); \(wait.message)"))
                continue
            }
            change(dimension, from: present, to: amount, wish.reason, wish.evidence)
            state.isUrgent = state.isUrgent || wish.isUrgent
        }
        return hindrances.first
    }

    private static let outOfBounds: String = "BoundsChanged"

    /// The changes for own values that are outside bounds which the user has changed since.
    private var returnsIntoBounds: [Sizing] {
        Dimension.allCases.compactMap { dimension in
            guard let own = state.settings[dimension], let (least, most) = room.bounds(of: dimension) else {
                return nil
            }
            let declared = state.declared[dimension] ?? ByteCount.gibibytes(2).bytes
            let wanted = min(max(own, least ?? 0), max(most, declared))
            // A quota near the size of the database would stop all writes.
            let size = cluster.status.members.compactMap(\.dbSize?.bytes).max() ?? .max
            guard wanted != own, dimension != .quota || size < wanted / 10 * 7 else { return nil }
            return Sizing(
                dimension: dimension, present: own, wanted: wanted, reason: Self.outOfBounds,
                evidence: "\(dimension.text(own)) is outside the bounds in spec.autopilot")
        }
    }

    /// Whether a user has set the memory after the kill that asks for more.
    private func isOverruled(_ wish: Sizing) -> Bool {
        guard wish.dimension == .memory, wish.isUrgent, let kill = cluster.status.memoryKills?.time,
            let edit = state.editTime
        else { return false }
        // A kill shortly before the autopilot began may be the reason for which it was turned on.
        return kill + (state.decisions.isEmpty ? .seconds(3600) : .zero) < edit
    }

    /// What a change waits for; nil if it can be made now.
    private func wait(before wish: Sizing, isLower: Bool) -> Hindrance? {
        if cluster.spec.paused { return Hindrance(reason: "Paused", message: "spec.paused is true") }
        guard !wish.isUrgent else { return nil }
        let last = state.decisions.first { $0.subject == wish.dimension.subject }
        let isSlow = isLower && wish.reason != Self.outOfBounds || last?.reason == Self.failure
        let rest = isSlow ? [last?.time, state.editTime].compactMap(\.self).max().map { $0 + Self.longPause } : nil
        var present = cluster
        present.status.autopilot = state
        if let end = [present.coolDownEnd, rest].compactMap(\.self).max(), now < end {
            return Hindrance(reason: "CoolDown", message: "the change waits until \(end)")
        }
        guard isSettled else {
            return Hindrance(
                reason: "ClusterBusy", message: "the change waits until all members serve and match the spec")
        }
        if facts.isInRollout {
            return Hindrance(reason: "Rollout", message: "the change waits for the end of a rollout")
        }
        guard let maintenance = cluster.spec.maintenance, maintenance.opening(at: now) == nil else { return nil }
        return Hindrance(reason: "WindowClosed", message: "the change waits for a window of spec.maintenance")
    }

    private var isSettled: Bool {
        let status = cluster.status
        return status.phase == .running && status.conditions[.progressing]?.reason == "UpToDate"
            && status.observedGeneration == cluster.metadata.generation && status.action == nil
            && status.operation?.state != .running && !Dimension.allCases.contains(where: isPending)
    }

    /// Takes back the last change if a member did not serve with it, so that all members return to the former value.
    private mutating func takeBackFailure() -> Bool {
        guard let rollout = cluster.status.rollout, rollout.completionTime == nil, !rollout.stopReason.isEmpty,
            rollout.failedTrust.isEmpty, cluster.status.observedGeneration == cluster.metadata.generation,
            !state.isUrgent, let last = state.decisions.first, last.reason != Self.failure,
            let dimension = Dimension.allCases.first(where: { $0.subject == last.subject }), isPending(dimension),
            let from = dimension.amount(last.from), let to = present(dimension), to == dimension.amount(last.to)
        else { return false }
        change(dimension, from: to, to: from, Self.failure, "a member did not serve with it (\(rollout.stopReason))")
        let end = now.wholeSeconds
        step.record.status.rollout?.completionTime = end
        return true
    }

    private mutating func change(_ dimension: Dimension, from: Int64, to: Int64, _ reason: String, _ evidence: String) {
        state.settings[dimension] = to == state.declared[dimension] ? nil : to
        state.advice.removeAll { $0.subject == dimension.subject }
        (state.obstacle, state.message) = ("", "")
        record(dimension, from: from, to: to, reason, evidence)
    }

    private mutating func record(_ dimension: Dimension, from: Int64, to: Int64?, _ reason: String, _ evidence: String)
    {
        var decision = AutopilotDecision()
        (decision.time, decision.subject, decision.reason) = (now.wholeSeconds, dimension.subject, reason)
        (decision.from, decision.to, decision.message) = (
            dimension.text(from), to.map(dimension.text) ?? "none", evidence
        )
        state.decisions = [decision] + state.decisions.prefix(ClusterAutopilotStatus.keptDecisions - 1)
        step.normal(
            "AutopilotChanged", "the \(dimension.noun) changes from \(decision.from) to \(decision.to): \(evidence)")
    }

    // MARK: The members

    /// The value that the members should have; nil for no limit.
    private func present(_ dimension: Dimension) -> Int64? {
        AutopilotSettings(of: cluster.spec)[dimension] ?? (dimension == .quota ? ByteCount.gibibytes(2).bytes : nil)
    }

    /// Whether a member does not serve with that value yet.
    private func isPending(_ dimension: Dimension) -> Bool {
        cluster.plannedMembers.compactMap { $0.formerSettings ?? $0.settings }.contains { running in
            var values = AutopilotSettings()
            (values.quota, values.memory, values.cpu) = (
                running.quota, running.resources?.memory, running.resources?.cpu
            )
            return values[dimension] != AutopilotSettings(of: cluster.spec)[dimension]
        }
    }
}
