import Crypto
import Etcd
import Glibc
import Model
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Archive

/// The change log of a real cluster, from the watch to the database of a point in time.
@Suite(.timeLimit(.minutes(10)))
struct ChangeLogTests {
    static let key = SealingKey(id: "k1", bytes: [UInt8](repeating: 9, count: SealingKey.byteCount))
    static let forms = [StoredForm(), StoredForm(compression: .zstd), StoredForm(compression: .zstd, key: key)]

    @Test(
        "Any of 20 revisions can be restored from one backup and the log, even if the recorder was interrupted",
        arguments: forms)
    func anyRevision(form: StoredForm) async throws {
        try await withLogSource(form: form) { source in
            var hashes: [Int64: UInt32] = [:]
            var after = source.base
            for _ in 0..<5 {
                // The recorder is ended during writes each time, like that of a killed controller.
                try await withThrowingTaskGroup(of: Void.self) { group in
                    let recorder = source.recorder(interval: .milliseconds(30))
                    let start = after
                    group.addTask { try await recorder.run(after: start) { _ in } }
                    for _ in 0..<20 { try await source.act() }
                    group.cancelAll()
                }
                after = LogSegmentName.reach(try await source.log.segments(), from: source.base)
            }
            let last = try await source.client.hashKV().header.revision
            for revision in source.base...last {
                hashes[revision] = try await source.client.hashKV(revision: revision).hash
            }
            try await source.record(after: after, through: last)

            let snapshot = try DatabaseFile(path: source.snapshot)
            for revision in (0..<20).map({ _ in TestSeed.draw(source.base...last) }) + [last] {
                let path = "\(source.directory)/at-\(revision)-\(uniqueName()).db"
                #expect(try await source.log.rebuild(through: revision, from: snapshot, to: path) == revision)
                #expect(try DatabaseFile(path: path).summary().hash.hash == hashes[revision], "revision \(revision)")
                if revision > source.base {
                    var backup = BackupManifest()
                    (backup.cluster.namespace, backup.cluster.name) = (orders.namespace, orders.name)
                    backup.cluster.incarnation = orders.incarnation
                    let prints = try await BackupArchive(storage: source.storage, keys: source.log.keys)
                        .lastWrites(upTo: revision, of: backup, try await source.log.index())
                    let own = try WritePrint.last(in: try DatabaseFile(path: path), upTo: revision)
                    #expect(prints.last?.revision == revision && prints.last == own.last)
                }
                unlink(path)
            }
            let error = await #expect(throws: ArchiveError.self) {
                try await source.log.rebuild(through: last + 1, from: snapshot, to: "\(source.directory)/none.db")
            }
            #expect(error?.code == .incomplete)
            if form.key != nil {
                let error = await #expect(throws: ArchiveError.self) {
                    let log = ChangeLog(of: orders, in: try DirectoryStorage(path: source.backups))
                    _ = try await log.rebuild(through: last, from: snapshot, to: "\(source.directory)/none.db")
                }
                #expect(error?.code == .keyMissing)
            }
            #expect(access("\(source.directory)/none.db", F_OK) != 0)
            // Only segments that no backup needs are deleted, by revision.
            #expect(try await source.archive.removeLeftovers(of: orders) == 0)
            let count = try await source.log.segments().count
            #expect(try await source.log.remove(through: source.base) == 0)
            #expect(try await source.log.remove(through: last) == count)
        }
    }

    @Test("A time selects the last revision that was received until then")
    func time() async throws {
        try await withLogSource { source in
            try await withThrowingTaskGroup(of: Void.self) { group in
                // The first write can come before the watch; it is then caught up, and happened after this time.
                var options = ChangeLogRecorder.Options()
                (options.interval, options.knownAt) = (.milliseconds(20), .now)
                let recorder = ChangeLogRecorder(
                    source.log, of: EtcdEndpoints(source.client), clusterID: source.clusterID, options: options)
                let start = source.base
                let progress = Mutex(ChangeLogRecorder.Progress?.none)
                group.addTask { try await recorder.run(after: start) { update in progress.withLock { $0 = update } } }
                try await source.client.put("a", "1")
                try await eventually("the first change is stored", timeout: .seconds(60)) {
                    progress.withLock { $0?.revision == start + 1 }
                }
                // The log also records that there was no change for a while. It keeps times in milliseconds.
                let between = Timestamp.now
                try await eventually("the progress without a change is reported", timeout: .seconds(60)) {
                    progress.withLock { ($0?.time ?? between) > between + .milliseconds(1) }
                }
                try await source.client.put("a", "2")
                try await eventually("the second change is stored", timeout: .seconds(60)) {
                    progress.withLock { $0?.revision == start + 2 }
                }
                let snapshot = try DatabaseFile(path: source.snapshot)
                let now = Timestamp.now
                let known = ChangeLogRecorder.Progress(revision: start + 2, time: now)
                for (time, expected) in [(between, start + 1), (now, start + 2), (between - .seconds(3600), start)] {
                    let path = "\(source.directory)/\(expected).db"
                    let found = try await source.log.revision(at: time, after: start, knownThrough: known)
                    #expect(try await source.log.rebuild(through: found, from: snapshot, to: path) == expected)
                }
                // The log alone does not show whether a change followed its end. The progress of a later part after a
                // gap does not show it either.
                let later = ChangeLogRecorder.Progress(revision: start + 9, time: now + .seconds(90))
                for known in [nil, known, later] {
                    let error = await #expect(throws: ArchiveError.self) {
                        try await source.log.revision(at: now + .seconds(60), after: start, knownThrough: known)
                    }
                    #expect(error?.code == .incomplete && error?.detail.contains("so the changes from then to") == true)
                }
                group.cancelAll()
            }
        }
    }

    @Test("A temporary failure of the storage is reported and only delays the log")
    func storageFails() async throws {
        try await withLogSource { source in
            try await withThrowingTaskGroup(of: Void.self) { group in
                let recorder = source.recorder(interval: .milliseconds(20))
                let start = source.base
                let progress = Mutex(ChangeLogRecorder.Progress?.none)
                group.addTask { try await recorder.run(after: start) { update in progress.withLock { $0 = update } } }
                try await source.client.put("a", "1")
                try await eventually("the first change is stored", timeout: .seconds(60)) {
                    progress.withLock { $0?.revision == start + 1 }
                }
                // A file instead of the directory makes writing fail, even for root.
                rename(source.backups, "\(source.backups)-away")
                try writeTextFile(source.backups, "in the way")
                for number in 0..<50 { try await source.client.put("b", "\(number)") }
                try await eventually("the problem is reported", timeout: .seconds(60)) {
                    progress.withLock { $0?.problem != nil }
                }
                #expect(progress.withLock { $0?.revision ?? 0 } <= start + 50)
                unlink(source.backups)
                rename("\(source.backups)-away", source.backups)
                try await eventually("everything is stored", timeout: .seconds(60)) {
                    progress.withLock { $0?.revision == start + 51 }
                }
                #expect(progress.withLock { $0?.problem } == nil)
                let path = "\(source.directory)/all.db"
                let snapshot = try DatabaseFile(path: source.snapshot)
                #expect(try await source.log.rebuild(through: start + 51, from: snapshot, to: path) == start + 51)
                group.cancelAll()
            }
        }
    }

    @Test("A compaction of required changes ends the recording, so that a new backup can start it again")
    func compacted() async throws {
        try await withLogSource { source in
            for number in 0..<10 { try await source.client.put("a", "\(number)") }
            try await source.client.compact(at: source.base + 9)
            let error = await #expect(throws: EtcdError.self) {
                try await source.recorder(interval: .milliseconds(20)).run(after: source.base) { _ in }
            }
            #expect(error?.code == .compacted)
        }
    }

    @Test("If the data was replaced by an older state, the former changes are not replayed on a later backup")
    func otherHistory() async throws {
        try await withLogSource { source in
            for number in 0..<3 { try await source.client.put("/registry/pods/pod-0", "former \(number)") }
            try await source.record(after: source.base, through: source.base + 3)
            let member = source.etcd.members[0]
            try await source.etcd.stop(0)
            rename(member.dataDirectory, "\(member.dataDirectory)-former")
            try await source.etcd.restore(source.snapshot)
            try await source.etcd.restart(0)
            let revision = try await source.client.put("/registry/pods/pod-1", "new").header.revision
            #expect(revision == source.base + 1)
            let path = "\(source.directory)/new.db"
            try await source.etcd.etcdctl("snapshot", "save", path)
            let error = await #expect(throws: ArchiveError.self) {
                try await source.log.replay(through: source.base + 3, onto: path, etcdVersion: "3.4.23")
            }
            #expect(error?.code == .incomplete && error?.detail.contains("another history") == true)
        }
    }

    @Test("Another cluster at the same endpoints is not recorded")
    func foreign() async throws {
        try await withLogSource { source in
            try await source.client.put("a", "1")
            let recorder = ChangeLogRecorder(source.log, of: EtcdEndpoints(source.client), clusterID: 7)
            let error = await #expect(throws: ArchiveError.self) { try await recorder.run(after: source.base) { _ in } }
            #expect(error?.code == .contradiction)
            #expect(try await source.log.segments().isEmpty)
        }
    }

    @Test("The leases after the backup are restored correctly")
    func leases() async throws {
        try await withLogSource { source in
            let kept = try await source.client.leaseGrant(timeToLive: .seconds(700))
            let ended = try await source.client.leaseGrant(timeToLive: .seconds(800))
            let bare = try await source.client.leaseGrant(timeToLive: .seconds(900))
            try await source.client.put(Array("k".utf8), [1], lease: .id(kept.id))
            try await source.client.put(Array("e".utf8), [1], lease: .id(ended.id))
            var last = try await source.client.put("x", "y").header.revision
            try await source.record(after: source.base, through: last)
            try await source.client.leaseRevoke(ended.id)
            let middle = last
            last = try await source.client.put("x", "z").header.revision
            try await source.record(after: middle, through: last)
            let snapshot = try DatabaseFile(path: source.snapshot)
            for (revision, expected) in [
                (middle, [kept.id: 700, ended.id: 800, bare.id: 900]), (last, [kept.id: 700, bare.id: 900]),
            ] as [(Int64, [Int64: Int64])] {
                let path = "\(source.directory)/leases-\(revision).db"
                _ = try await source.log.rebuild(through: revision, from: snapshot, to: path)
                #expect(try DatabaseFile(path: path).leases() == expected)
            }
        }
    }
}
