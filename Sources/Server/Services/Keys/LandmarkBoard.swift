import Archive
package import Etcd
package import Model
import Synchronization
import Threads

/// Knows where the ranges of key browser and key restores must end, so that `HoldRule` allows each of them.
///
/// No request finds that out without the walk that it is to avoid. The landmarks therefore come from the backups, or
/// from a snapshot that is read for them.
package final class LandmarkBoard: Sendable {
    private struct Entry {
        var landmarks: KeyLandmarks?
        /// The size, and when it was read.
        var size: (size: KeyspaceSize, time: ContinuousClock.Instant)?
        var isReading: Bool = false
        /// Why the last snapshot could not be read.
        var failure: String?
    }

    /// How long a request waits for a snapshot; the reading continues after that.
    static let patience: Duration = .seconds(20)
    private static let mostClusters: Int = 2000

    private let scratch: String
    /// The entries by the uid of the cluster.
    private let entries: Mutex<[String: Entry]> = Mutex([:])

    package init(scratch: String) { self.scratch = scratch }

    /// Takes the landmarks from the snapshot of a backup, if the cluster can need them; blocks its thread.
    package func note(_ outline: DatabaseOutline, _ summary: DatabaseSummary, of cluster: EtcdCluster)
        throws(DatabaseError)
    {
        // Without metrics, only the size of the database bounds the number of keys.
        let bound: Int64 = CostlyCall.mostKeys(inBytes: Int64(summary.bytesInUse))
        guard !HoldRule(of: cluster).withoutCostlyCalls.allows(.range(keys: bound)) else { return }
        let landmarks: KeyLandmarks = try KeyLandmarks(of: outline, summary)
        change(cluster) { $0.landmarks = landmarks }
    }

    /// The keys that no range may pass, in order; none if the whole keyspace may be one range.
    ///
    /// - Throws: `KeyReadingError` if they are unknown and no snapshot gives them in time.
    func walls(of cluster: EtcdCluster, _ members: EtcdEndpoints) async throws -> [[UInt8]] {
        let rule: HoldRule = HoldRule(of: cluster)
        let keys: Int64 = await size(of: cluster, members).mostKeys
        guard let objection = rule.objection(to: .range(keys: keys)) else { return [] }
        if let known = await knownWalls(of: cluster, members) { return known }
        let subject: String = "EtcdCluster \"\(cluster.metadata.name)\""
        guard rule.allows(.snapshot) else {
            throw KeyReadingError(
                .unavailable,
                "\(subject): a list of its keys could stop writes, and \(objection); read single keys, or list those of "
                    + "a backup with --from-backup")
        }
        read(cluster, from: members)
        let deadline: ContinuousClock.Instant = .now + Self.patience
        while change(cluster, { $0.isReading }), .now < deadline { try await Task.sleep(for: .milliseconds(50)) }
        let entry: Entry = change(cluster) { $0 }
        guard !entry.isReading else {
            throw KeyReadingError(
                .busy, "\(subject): a snapshot is being read to list its keys without stopping writes; try again soon")
        }
        guard let known = entry.landmarks, entry.failure == nil else {
            throw KeyReadingError(
                .unavailable,
                "\(subject): \(objection), and no snapshot shows smaller ranges; raise spec.holdLimit, or correct the "
                    + "cause (\(entry.failure ?? "unknown"))")
        }
        return known.keys
    }

    /// The same keys without reading a snapshot; nil if they are unknown.
    func knownWalls(of cluster: EtcdCluster, _ members: EtcdEndpoints) async -> [[UInt8]]? {
        let rule: HoldRule = HoldRule(of: cluster)
        let keys: Int64 = await size(of: cluster, members).mostKeys
        if rule.allows(.range(keys: keys)) { return [] }
        // A limit below one part gets the smallest ranges that there are.
        guard let known = change(cluster, { $0.landmarks }),
            keys <= known.keyCount + rule.mostKeysInRange / 4
                || rule.allows(.range(keys: known.mostKeysInPart(of: keys)))
        else { return nil }
        return known.keys
    }

    /// The size of the keyspace; its keys are counted only if the database is large.
    func size(of cluster: EtcdCluster, _ members: EtcdEndpoints) async -> KeyspaceSize {
        let entry: Entry = change(cluster) { $0 }
        if let known = entry.size, ContinuousClock.now - known.time < .seconds(2) { return known.size }
        let client: EtcdClient = members.clients[0]
        let recorded: Int64 = cluster.status.members.compactMap { $0.dbSizeInUse?.bytes }.max() ?? 0
        var size: KeyspaceSize = KeyspaceSize(
            bytes: (try? await client.status(timeout: .seconds(1)).databaseSizeInUse) ?? recorded)
        if !size.isSmall || !HoldRule(of: cluster).allows(.range(keys: size.mostKeys)) {
            let counted: Int64? = try? await EtcdPages(client).keysTotal(timeout: .seconds(1))
            size.keys = counted ?? entry.landmarks?.keyCount
        }
        change(cluster) { $0.size = (size, .now) }
        return size
    }

    /// Starts to read a snapshot, unless that runs already.
    private func read(_ cluster: EtcdCluster, from members: EtcdEndpoints) {
        let wasReading: Bool = change(cluster) { entry in
            defer { entry.isReading = true }
            return entry.isReading
        }
        guard !wasReading else { return }
        Task { [self] in
            do {
                let outline: DatabaseOutline = try await MemberSnapshot.outline(
                    of: members.clients[0].reading(as: .needed), named: cluster.metadata.name, scratch: scratch)
                let landmarks: KeyLandmarks = try await BlockingTask.run {
                    try KeyLandmarks(of: outline, try outline.summary())
                }
                change(cluster) { ($0.landmarks, $0.failure, $0.isReading, $0.size) = (landmarks, nil, false, nil) }
            } catch {
                change(cluster) { ($0.failure, $0.isReading) = ("\(error)", false) }
            }
        }
    }

    private func change<Result: Sendable>(_ cluster: EtcdCluster, _ body: (inout Entry) -> Result) -> Result {
        entries.withLock { entries in
            // Deleted clusters leave entries behind; those without landmarks are cheap to make again.
            if entries.count > Self.mostClusters, entries[cluster.metadata.uid] == nil {
                entries = entries.filter { $0.value.landmarks != nil || $0.value.isReading }
            }
            return body(&entries[cluster.metadata.uid, default: Entry()])
        }
    }
}
