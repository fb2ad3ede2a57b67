import Etcd
import Glibc
import Synchronization
import TestSupport
import Testing

@testable import Archive

/// Compares any point in time between two snapshots with the answers of the source, for all operations of etcd.
@Suite(.timeLimit(.minutes(30)))
struct PointInTimeTests {
    @Test(
        "Random revisions between two snapshots of a random workload have the source's own HashKV and leases",
        arguments: RealEtcd.availableVersions)
    func randomRevisions(version: RealEtcd.Version) async throws {
        let seed = TestSeed.of("point in time, \(version)")
        for round in 0..<Soak.rounds(1, long: 10) {
            try await withLogSource(version: version) { source in
                var random = SeededRandom(seed: seed &+ UInt64(round))
                let history = try await record(source, &random)
                try await source.etcd.etcdctl("snapshot", "save", "\(source.directory)/second.db")
                let second = try DatabaseFile(path: "\(source.directory)/second.db").summary()
                #expect(second.revision >= history.moments.last?.revision ?? .max)
                let count = Soak.rounds(2, long: 5)
                let still = history.moments.filter(\.isStill).shuffled(using: &random).prefix(count)
                let moments = still + history.moments.filter { !$0.isStill }.shuffled(using: &random).prefix(3 * count)
                #expect(moments.count == 4 * count)
                let base = try DatabaseFile(path: source.snapshot)
                for moment in moments {
                    let path = "\(source.directory)/at-\(moment.revision).db"
                    #expect(
                        try await source.log.rebuild(through: moment.revision, from: base, to: path)
                            == moment.revision)
                    try check(try DatabaseFile(path: path), moment, history)
                }
                print("point in time, \(version): \(Set(moments.map(\.hash.compactRevision)).count) compact revisions")
                for moment in still.prefix(Soak.rounds(1, long: 2)) { try await start(source, moment) }
            }
        }
    }

    /// Runs all operations while the log is recorded.
    private func record(_ source: LogSource, _ random: inout SeededRandom) async throws -> LeasedWorkload {
        var workload = LeasedWorkload(source.client)
        try await withThrowingTaskGroup(of: Void.self) { group in
            let recorder = source.recorder(interval: .milliseconds(20))
            let start = source.base
            let stored = Mutex<Int64>(0)
            group.addTask {
                try await recorder.run(after: start) { update in stored.withLock { $0 = update.revision } }
            }
            for step in 1...100 {
                try await workload.act(&random)
                guard step.isMultiple(of: 20) else { continue }
                try await workload.stand { revision in
                    try await eventually("revision \(revision) is stored", timeout: .seconds(60)) {
                        stored.withLock { $0 >= revision }
                    }
                }
            }
            group.cancelAll()
        }
        return workload
    }

    private func check(_ file: DatabaseFile, _ moment: LeasedWorkload.Moment, _ history: LeasedWorkload) throws {
        let context = Comment(rawValue: "at \(moment)")
        let hash = try file.hashKV(at: moment.revision, compacted: moment.hash.compactRevision)
        #expect(hash == moment.hash, context)
        let leases = try file.leases()
        var leaseOfKey: [[UInt8]: Int64] = [:]
        try file.forEachRecord { record in leaseOfKey[Array(record.content.key)] = record.content.lease }
        // The leases of keys always exist, with the time to live of their latest grant.
        for id in Set(leaseOfKey.values) where id != 0 {
            let wanted = history.timesToLive(of: id, around: moment)
            #expect(leases[id].map { wanted.contains($0) } == true, "\(context): lease \(id) of \(wanted): \(leases)")
        }
        // If the source was idle, the leases must be equal to its own. Otherwise only leases that ended long before
        // must be missing.
        if let wanted = moment.leases { #expect(leases == wanted, context) }
        #expect(Set(leases.keys).isSubset(of: history.possible(at: moment)), context)
    }

    /// Restores the database and reads the state from a member that uses it.
    private func start(_ source: LogSource, _ moment: LeasedWorkload.Moment) async throws {
        let (etcd, member) = (source.etcd, source.etcd.members[0])
        try await etcd.stop(0)
        rename(member.dataDirectory, "\(member.dataDirectory)-before-\(moment.revision)")
        try await etcd.restore("\(source.directory)/at-\(moment.revision).db")
        try await etcd.restart(0)
        let leases = try await source.client.leases()
        #expect(Set(leases) == moment.leases.map { Set($0.keys) })
        for id in leases {
            let granted = try await source.client.leaseTimeToLive(id).granted.components.seconds
            #expect(granted == moment.leases?[id], "lease \(id)")
        }
        let compacted = try DatabaseFile(path: "\(source.directory)/at-\(moment.revision).db").summary().compactRevision
        if moment.hash.compactRevision > compacted ?? -1 {
            try await source.client.compact(at: moment.hash.compactRevision, isPhysical: true)
        }
        let answer = try await source.client.hashKV(revision: moment.revision)
        #expect(KeyspaceHash(answer, at: moment.revision) == moment.hash, "\(moment)")
    }
}
