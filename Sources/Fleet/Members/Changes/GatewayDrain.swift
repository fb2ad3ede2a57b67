import ControllerRuntime
import Model
import Plans

/// Keeps the calls of gateways away from a member while it changes, and lets writes wait while the leader does.
///
/// A moving leader drops proposals, and a stopping member ends the calls that it has. A drain never blocks a change: an
/// instance that does not answer is left out, and one that does not finish in time is not waited for. A drain also ends
/// by itself, so that clients do not depend on the controller.
///
/// An instance that does not answer delays the work by about five seconds.
struct GatewayDrain: Sendable {
    /// How long a drain lasts without a renewal.
    private static let life: Duration = .seconds(15)
    /// How long calls under way may take.
    private static let patience: Duration = .seconds(5)

    private let clock: any JobClock
    private let instances: GatewayInstances
    /// The gateways, with only the instances that answer.
    private var gateways: [EtcdGateway]
    private var order: GatewayOrder
    private let need: DrainNeed?
    /// Whether no call is left at the member; a snapshot can take long.
    private var isComplete: Bool = true
    /// The names of the instances whose clients may notice the change.
    private var missed: [String] = []

    /// Begins the drain that an action needs, and returns when the member has no calls.
    init(for action: ClusterAction, of cluster: EtcdCluster, through instances: GatewayInstances, clock: any JobClock)
        async throws
    {
        self.clock = clock
        // No gateway sends calls to a member of `spec.learners`.
        need = action.type != .join && cluster.status.hasLearner(named: action.member) ? nil : DrainNeed(action)
        (self.instances, order) = (instances, GatewayOrder(.drain, id: "change-\(UInt64.random(in: 0...(.max)))"))
        (order.duration, order.patience, order.members) = (Self.life, Self.patience, need?.members ?? [])
        gateways = need == nil ? [] : try await instances.gateways(of: cluster)
        guard !gateways.isEmpty else { return }
        await awaitOtherMembers(of: cluster)
        guard !order.members.isEmpty else { return }
        let answers = await send(order)
        isComplete = answers.allSatisfy { $0.report?.drain?.phase == .complete }
    }

    /// Makes the change and ends the drain; the result names the instances that were not drained.
    func covering(_ change: (GatewayDrain) async throws -> ChangeResult) async throws -> ChangeResult {
        do {
            var result = try await change(self)
            if need?.outlastsChange == false { await end() }
            if !missed.isEmpty, !result.message.isEmpty {
                result.message +=
                    "; not drained, because there was no answer: gateway \(missed.joined(separator: ", "))"
            }
            return result
        } catch {
            await end()
            throw error
        }
    }

    /// Does work that changes the leader, while no gateway sends a write.
    func holdingWrites(_ work: () async throws -> Void) async throws {
        guard !gateways.isEmpty else { return try await work() }
        var hold = order
        (hold.holdsWrites, hold.patience) = (true, isComplete ? Self.patience : .milliseconds(500))
        _ = await instances.send(hold, to: gateways)
        // After an error, the end of the drain lets the writes continue.
        try await work()
        _ = await instances.send(renewal, to: gateways)
    }

    /// Does work that may take longer than a drain lasts.
    func renewing<Output: Sendable>(_ work: () async throws -> Output) async throws -> Output {
        guard !gateways.isEmpty, !order.members.isEmpty else { return try await work() }
        return try await withThrowingTaskGroup { group in
            group.addTask { [instances, gateways, renewal, clock] in
                while (try? await clock.sleep(for: Self.life / 5)) != nil {
                    // A renewal that was given up half way could arrive after the release.
                    await Task { _ = await instances.send(renewal, to: gateways) }.value
                }
            }
            defer { group.cancelAll() }
            return try await work()
        }
    }

    /// Lets the gateways use the member again as soon as it serves; it also does so in a cancelled task.
    private func end() async {
        guard !gateways.isEmpty else { return }
        var release = GatewayOrder(.release, id: order.id)
        release.patience = .zero
        await Task { [instances, gateways, release] in _ = await instances.send(release, to: gateways) }.value
    }

    private var renewal: GatewayOrder {
        var renewal = order
        renewal.patience = .zero
        return renewal
    }

    /// Finds the instances that answer, and gives them time to learn of a member that has just joined or restarted.
    private mutating func awaitOtherMembers(of cluster: EtcdCluster) async {
        let deadline = clock.instant + Self.patience
        var question = GatewayOrder()
        question.patience = .zero
        while true {
            let reports = await send(question).compactMap(\.report)
            guard !DrainNeed.canBegin(without: order.members, in: cluster, reports), clock.instant < deadline,
                !Task.isCancelled
            else { return }
            try? await clock.sleep(for: .milliseconds(100))
        }
    }

    /// Sends an order, and leaves out from now on the instances that do not answer.
    private mutating func send(_ order: GatewayOrder) async -> [GatewayInstances.Answer] {
        let answers = await instances.send(order, to: gateways)
        let silent = answers.filter { $0.report == nil }.map(\.instance.name)
        missed += silent
        for index in gateways.indices { gateways[index].status.instances.removeAll { silent.contains($0.name) } }
        return answers.filter { $0.report != nil }
    }
}
