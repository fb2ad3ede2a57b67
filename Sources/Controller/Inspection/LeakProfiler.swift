import ControllerRuntime
import Inspectors
import Model
import Services
import Store

/// Keeps a heap and a goroutine profile of each member in which the check `skew` finds a leak.
///
/// A restart ends a leak together with its evidence. A pass only reports the leak, and never waits for a profile.
struct LeakProfiler: Component {
    struct Leak: Sendable, Hashable {
        let namespace: String
        let cluster: String
        let member: String
        /// Since when the checkup reports it.
        let since: Timestamp?
    }

    let name: String = "leak profiler"
    private let store: RecordStore
    private let pages: MemberPageReader
    private let shelf: ProfileShelf
    private let events: EventRecorder
    private let leaks: AsyncStream<Leak>
    private let queue: AsyncStream<Leak>.Continuation

    init(store: RecordStore, pages: MemberPageReader, shelf: ProfileShelf, events: EventRecorder) {
        (self.store, self.pages, self.shelf, self.events) = (store, pages, shelf, events)
        // The next checkup reports a leak again that finds no place.
        (leaks, queue) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(256))
    }

    /// Notes the leaks that the last run of an inspection found.
    func note(_ inspection: EtcdInspection) {
        for finding in inspection.status.findings where !finding.isUnconfirmed {
            for member in finding.leakingMembers {
                queue.yield(
                    Leak(
                        namespace: inspection.metadata.namespace, cluster: inspection.spec.clusterRef.name,
                        member: member, since: finding.since))
            }
        }
    }

    func run() async {
        // Each checkup tries again, but a failure gets one event.
        var failed: Set<Leak> = []
        for await leak in leaks {
            guard let cluster = try? await store.find(EtcdCluster.self, named: leak.cluster, in: leak.namespace),
                let problem = await keepProfiles(of: leak.member, in: cluster), !Task.isCancelled
            else { continue }
            if failed.count >= 10_000 { failed = [] }
            guard failed.insert(leak).inserted else { continue }
            events.normal(cluster, "ProfilesNotKept", "\(leak.member) may have a leak, but has no profiles: \(problem)")
        }
    }

    /// Keeps the profiles that are due; returns why one was not kept.
    private func keepProfiles(of member: String, in cluster: EtcdCluster) async -> String? {
        let (name, namespace, now) = (cluster.metadata.name, cluster.metadata.namespace, Timestamp.now)
        var isNew = false
        do {
            for profile in [MemberProfile.heap, .goroutine]
            where try await shelf.isDue(profile, of: member, in: cluster, at: now) {
                switch await pages.answer(MemberPageQuery(.profile(profile, member: member), of: name, in: namespace)) {
                case .page(let bytes): try await shelf.keep(bytes, as: profile, of: member, in: cluster, at: now)
                case .unknown(let problem), .unavailable(let problem), .busy(let problem): return problem
                }
                isNew = true
            }
        } catch {
            return "\(error)"
        }
        guard isNew else { return nil }
        events.normal(
            cluster, "ProfilesKept",
            "\(member) may have a leak, so the controller kept a heap and a goroutine profile; "
                + "run `lodestone diagnose \(shell: name) -n \(shell: namespace)` to get them")
        return nil
    }
}
