import ControllerRuntime
import Model
import Plans
import Store
import Synchronization
import Telemetry

/// Keeps the one ``DisruptionLedger`` of the leading controller, and wakes the clusters whose turn has come.
///
/// The ledger follows the stored records. With limits, nothing is granted before all of them were read.
final class DisruptionKeeper: Component {
    private struct State {
        var ledger: DisruptionLedger = DisruptionLedger()
        /// The newest known revision of each cluster that exists.
        var revisions: [RecordID: Int64] = [:]
        var hasReadAll: Bool = false
        /// The limits at the last request; a change of them wakes all clusters that wait.
        var limits: DisruptionLimits = DisruptionLimits()
    }

    let name: String = "budget of disruption"
    private let store: RecordStore
    private let wakeups: Wakeups
    private let logger: Logger
    private let state: Mutex<State> = Mutex(State())

    init(store: RecordStore, wakeups: Wakeups, logger: Logger) {
        (self.store, self.wakeups, self.logger) = (store, wakeups, logger)
    }

    /// The turns that hold other clusters up for too long.
    var findings: [Finding] { state.withLock { $0.ledger.findings(within: $0.limits, at: .now) } }

    /// A change of the limits concerns all clusters that wait.
    var changes: RelatedRecords {
        RelatedRecords(EtcdDisruptionBudget.kind, when: ChangeFilter { $0["spec"] != $1["spec"] }) { [self] _ in
            state.withLock(\.ledger.disruptions).filter { $0.value.state == .waiting }.keys.map(Self.id)
        }
    }

    // MARK: Passes

    /// Notes the stored record with which a pass begins.
    func begin(_ cluster: EtcdCluster) {
        let id = RecordID(of: cluster)
        change(id) { state in
            // A record that the watch does not know is new or deleted.
            guard let known = state.revisions[id] else { return }
            state.revisions[id] = max(known, Int64(cluster.metadata.resourceVersion) ?? 0)
            state.ledger.note(stored: cluster.status.disruption, of: Self.key(id), at: .now)
        }
    }

    /// Answers a request; it waits as long as the limits or their use are unknown.
    func ask(_ request: ClusterDisruption, for cluster: EtcdCluster) async -> ClusterDisruption {
        var unknown = request
        let limits: DisruptionLimits
        do {
            limits = try await self.limits()
        } catch {
            logger.warning("The budget of disruption cannot be read", ["error": .describing(error)])
            unknown.message = "\(request.member) waits: the budget of disruption cannot be read; ask an administrator"
            return unknown
        }
        unknown.message = "\(request.member) waits: the controller is reading the use of the budget of disruption"
        let id = RecordID(of: cluster)
        return state.withLock { state in
            state.limits = limits
            guard state.hasReadAll, state.revisions[id] != nil else {
                var empty = DisruptionLedger()
                return limits.isUnlimited ? empty.ask(request, for: "", within: limits, at: .now) : unknown
            }
            return state.ledger.ask(request, for: Self.key(id), within: limits, at: .now)
        }
    }

    /// Notes the record with which a pass ends, before it is stored.
    func end(_ cluster: EtcdCluster) {
        let id = RecordID(of: cluster)
        change(id) { $0.ledger.note(result: cluster.status.disruption, of: Self.key(id), at: .now) }
    }

    private func limits() async throws(StoreError) -> DisruptionLimits {
        try await store.find(EtcdDisruptionBudget.self, named: EtcdDisruptionBudget.onlyName)?.spec
            ?? DisruptionLimits()
    }

    // MARK: Records

    func run() async {
        while !Task.isCancelled {
            do throws(StoreError) {
                return try await follow()  // Cancelled, or the store was closed.
            } catch {
                state.withLock { $0.hasReadAll = false }
                logger.warning(
                    "The watch of the budget of disruption failed and is restarted", ["error": .describing(error)])
                // Ends early only if the controller stops.
                try? await Task.sleep(for: .seconds(1))
            }
        }
    }

    private func follow() async throws(StoreError) {
        var missing = Set(state.withLock(\.revisions).keys)
        for try await event in store.watch(StoreQuery(EtcdCluster.kind), from: .present) {
            switch event {
            case .added(let record), .modified(let record, from: _):
                missing.remove(record.id)
                note(record)
            case .deleted(let record): forget(record.id)
            case .complete:
                missing.forEach(forget)
                // The first request reads limits that cannot be read now.
                let limits = try? await limits()
                state.withLock { ($0.limits, $0.hasReadAll) = (limits ?? $0.limits, true) }
                wakeDue()
            case .bookmark: break
            }
        }
    }

    private func note(_ record: Record) {
        var decoding = Decoding()
        let turn = record.document[path: "status", "disruption"].flatMap { ClusterDisruption.decode($0, &decoding) }
        change(record.id) { state in
            guard record.revision >= state.revisions[record.id] ?? 0 else { return }
            state.revisions[record.id] = record.revision
            state.ledger.note(written: turn, of: Self.key(record.id), at: .now)
        }
    }

    private func forget(_ id: RecordID) {
        change(id) { state in
            state.revisions[id] = nil
            state.ledger.note(stored: nil, of: Self.key(id), at: .now)
        }
    }

    /// Changes what is known about one cluster, and wakes others if that concerns them.
    private func change(_ id: RecordID, _ body: (inout State) -> Void) {
        let key = Self.key(id)
        let isNews = state.withLock { state in
            let before = state.ledger.demand(of: key)
            body(&state)
            return state.hasReadAll && state.ledger.demand(of: key) != before
        }
        if isNews { wakeDue() }
    }

    private func wakeDue() {
        for key in state.withLock({ $0.ledger.due(within: $0.limits, at: .now) }) { wakeups.wake(Self.id(key)) }
    }

    private static func key(_ id: RecordID) -> String { "\(id.namespace)/\(id.name)" }

    private static func id(_ key: String) -> RecordID {
        let record = ObjectMeta(ledgerKey: key)
        return RecordID(EtcdCluster.kind, namespace: record.namespace, name: record.name)
    }
}
