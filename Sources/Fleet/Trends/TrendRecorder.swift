import ControllerRuntime
import Inspectors
package import Model
import Synchronization
import System
package import Telemetry

/// Records the figures of all clusters over time, from the observations that the controller makes anyway.
///
/// Memory holds only the samples of the running minute and the counters of the last observations. Each minute goes into
/// the cluster's file when it is over, so a killed controller loses about one minute.
///
/// Of several controllers only the leader observes, and it writes to its own disk. A reader also gets what the other
/// running controllers recorded while they led.
package final class TrendRecorder: Component {
    /// Asks the other controllers for their own trends of some clusters, named `NAMESPACE/NAME`.
    ///
    /// The answer of a controller that fails has only the names and a message.
    package typealias Others = @Sendable ([String], TrendQuery) async -> [ClusterTrends]

    private struct Entry {
        let owner: TrendShelf.Owner
        /// Observations that began earlier may be those of a deleted cluster with the same name.
        let since: Timestamp
        var sampler: TrendSampler = TrendSampler()
        var samples: [TrendSample] = []
        var marks: [TrendMark] = []
        /// Why the last minute was not stored; nil if it was.
        var failure: String?
    }

    package let name: String = "trend recorder"
    let shelf: TrendShelf
    private let others: Others
    private let logger: Logger
    private let entries: Mutex<[String: Entry]> = Mutex([:])

    package init(in directory: String, logger: Logger, others: @escaping Others = { _, _ in [] }) {
        shelf = TrendShelf(in: directory, logger: logger)
        (self.others, self.logger) = (others, logger)
    }

    // MARK: Recording

    /// Notes a cluster at the start of a pass: its identity, and the change that the controller is making.
    package func note(_ cluster: EtcdCluster, at now: Timestamp) {
        let mark = cluster.spec.paused ? nil : TrendMark(workOn: cluster.status, at: now)
        let key = cluster.displayName
        entries.withLock { entries in
            if entries[key]?.owner.uid != cluster.metadata.uid {
                entries[key] = Entry(owner: TrendShelf.Owner(cluster.metadata), since: now)
            }
            guard let mark, let marks = entries[key]?.marks else { return }
            entries[key]?.marks = TrendFile.joined(marks + [mark])
        }
    }

    /// Records a health probe of the cluster `NAMESPACE/NAME` that began at a time.
    package func record(_ health: HealthObservation, of key: String, begunAt start: Timestamp) {
        record(key, start) { $0.sample(of: health) }
    }

    /// Records a checkup of the cluster `NAMESPACE/NAME` that began at a time.
    package func record(_ checkup: CheckupObservation, of key: String, begunAt start: Timestamp) {
        record(key, start) { $0.sample(of: checkup) }
    }

    private func record(_ key: String, _ start: Timestamp, _ sample: (inout TrendSampler) -> TrendSample) {
        entries.withLock { entries in
            guard let index = entries.index(forKey: key), start >= entries.values[index].since else { return }
            let new = sample(&entries.values[index].sampler)
            if !new.values.isEmpty { entries.values[index].samples.append(new) }
        }
    }

    /// Forgets a deleted cluster, and deletes its file.
    package func forget(_ name: String, in namespace: String, uid: String) async {
        let key = "\(namespace)/\(name)"
        entries.withLock { if $0[key]?.owner.uid == uid { $0[key] = nil } }
        // The sweeper tries again, and reports a failure.
        try? await shelf.remove(TrendShelf.Owner(namespace: namespace, name: name, uid: uid))
    }

    /// Stores each minute when it is over, and the running one when the task is cancelled.
    package func run() async {
        while !Task.isCancelled {
            // An error means that the task was cancelled, which the loop checks.
            try? await Task.sleep(for: .seconds(61 - Timestamp.now.secondsSinceEpoch % 60))
            await store(except: Timestamp.now.secondsSinceEpoch / 60)
        }
        await store(except: nil)
    }

    /// Stores all marks, and all samples but those of the running minute.
    func store(except minute: Int64?) async {
        let keys = entries.withLock { Array($0.keys) }
        var failures: [String] = []
        // Readers get their turn between two parts.
        for start in stride(from: 0, to: keys.count, by: 100) {
            failures += await shelf.perform { shelf in
                keys[start...].prefix(100).compactMap { store($0, except: minute, on: shelf) }
            }
        }
        guard let failure = failures.first else { return }
        logger.warning(
            "The trends of the last minute were not stored",
            ["clusters": .integer(Int64(failures.count)), "error": .text(failure)])
    }

    /// Stores what waits for one cluster; returns why that failed.
    private func store(_ key: String, except minute: Int64?, on shelf: isolated TrendShelf) -> String? {
        let waiting = entries.withLock { entries -> Entry? in
            guard var taken = entries[key] else { return nil }
            entries[key]?.samples = taken.samples.filter { $0.minutes.upperBound == minute }
            entries[key]?.marks = []
            taken.samples.removeAll { $0.minutes.upperBound == minute }
            return taken
        }
        guard let waiting, !waiting.samples.isEmpty || !waiting.marks.isEmpty else { return nil }
        var failure: SystemError?
        do throws(SystemError) {
            try shelf.add(waiting.samples, waiting.marks, of: waiting.owner)
        } catch {
            failure = error
        }
        let reason = failure?.reason
        entries.withLock { $0[key]?.failure = reason }
        return failure.map { "\($0.call) \($0.path): \($0.reason)" }
    }

    // MARK: Reading

    /// The trends of a cluster; what cannot be read is unknown, and the message says why.
    package func read(_ cluster: EtcdCluster, _ query: TrendQuery, isOwn: Bool = false, at now: Timestamp = .now) async
        -> ClusterTrends
    {
        await read([cluster.metadata], query, isOwn: isOwn, at: now).first ?? ClusterTrends(unknown: query, at: now)
    }

    /// The trends of some clusters, in their order; with `isOwn`, no other controller is asked.
    package func read(
        _ clusters: [ObjectMeta], _ query: TrendQuery, isOwn: Bool = false, at now: Timestamp = .now
    ) async -> [ClusterTrends] {
        var all: [ClusterTrends] = []
        var incomplete: [String] = []
        for cluster in clusters {
            let (key, owner) = ("\(cluster.namespace)/\(cluster.name)", TrendShelf.Owner(cluster))
            let (trends, since) = await shelf.perform { shelf in
                let entry = entries.withLock { $0[key] }.flatMap { $0.owner == owner ? $0 : nil }
                var trends = shelf.trends(of: owner, query, at: now, adding: entry?.samples ?? [], entry?.marks ?? [])
                (trends.namespace, trends.cluster) = (owner.namespace, owner.name)
                if let failure = entry?.failure { trends.message = "the controller cannot store values (\(failure))" }
                return (trends, entry?.since)
            }
            all.append(trends)
            if since.map({ $0 > trends.start }) ?? true { incomplete.append(key) }
        }
        guard !isOwn, !incomplete.isEmpty else { return all }
        for other in await others(incomplete, query) {
            guard let index = all.firstIndex(where: { $0.namespace == other.namespace && $0.cluster == other.cluster })
            else { continue }
            all[index].add(other)
        }
        return all
    }
}
