import Etcd
import Glibc
import Model
import Synchronization
import TestSupport
import Testing

@testable import Archive

/// Clusters whose data was replaced by an older state in place: they keep their ID, and use their revisions again.
@Suite(.timeLimit(.minutes(10)))
struct ReplacedDataTests {
    @Test(
        "The newest state is that of the last backup, if the clock was set back and if the data was replaced",
        arguments: [
            // The revision of each backup, and when it was finished.
            [(10, 100), (20, 900), (30, 50)], [(50, 100), (100, 200), (52, 300), (80, 400), (120, 500), (90, 600)],
            [(100, 100), (52, 200), (100, 300), (101, 400)],
        ] as [[(Int64, Int64)]])
    func newest(steps: [(Int64, Int64)]) throws {
        var backups: [BackupManifest] = []
        for (revision, second) in steps {
            var stored = BackupManifest.Replaced()
            // The last backup shows the highest revision, because the others may be deleted.
            stored.backups = backups.last?.reached
            var manifest = BackupManifest()
            manifest.name = "b\(backups.count)"
            manifest.content.revision = revision
            manifest.finished = Timestamp(secondsSinceEpoch: second)
            manifest.replaced = stored.newer(than: revision)
            let isOld = revision < stored.backups ?? 0
            #expect(String(decoding: manifest.bytes, as: UTF8.self).contains("replaced") == isOld)
            #expect(try ManifestDocument(bytes: manifest.bytes, subject: "b").manifest == manifest)
            backups.append(manifest)
            #expect(TestSeed.shuffle(backups).max { $0.isEarlier(than: $1) }?.name == manifest.name)
        }
    }

    @Test("A backup after the data was replaced shows which revisions of backups and log belong to the former data")
    func formerRevisions() async throws {
        try await withLogSource { source in
            let end = source.base + 3
            #expect(try await backUp(source, "a").replaced == nil)
            for key in ["x", "y"] { try await source.client.put(key, "former") }
            #expect(try await backUp(source, "b").replaced == nil)
            try await source.client.put("z", "former")
            try await source.record(after: source.base, through: end)
            try await replaceData(of: source)
            try await source.client.put("new", "1")
            let later = try await backUp(source, "c")
            #expect(later.content.revision == source.base + 1)
            #expect(later.replaced?.backups == end - 1 && later.replaced?.log == end)
            // The highest revision stays known without its backup.
            try await source.archive.delete(BackupID(cluster: orders, name: "b"))
            #expect(try await source.archive.precedents(of: orders).revisions.backups == end - 1)
            // Members that differ can have different revisions.
            #expect(try await backUp(source, "d", doubt: "the members differ").replaced == nil)
        }
    }

    @Test("Changes of the replaced data are not added to the log, although they follow its last revision")
    func recording() async throws {
        try await withLogSource { source in
            for number in 0..<3 { try await source.client.put("a", "former \(number)") }
            try await source.record(after: source.base, through: source.base + 3)
            // The last segment contains no write that the members could confirm.
            try await source.client.delete(.key("a"))
            try await source.record(after: source.base + 3, through: source.base + 4)
            try await replaceData(of: source)
            for number in 0..<9 { try await source.client.put("b", "\(number)") }
            let segments = try await source.log.segments()
            let error = await #expect(throws: ArchiveError.self) {
                try await source.recorder(interval: .milliseconds(20)).run(after: source.base + 4) { _ in }
            }
            #expect(error?.code == .incomplete && error?.detail.contains("an older state") == true)
            #expect(try await source.log.segments() == segments)
        }
    }

    @Test("A key that is written again after its stored deletion is no other history")
    func writtenAgain() async throws {
        try await withLogSource { source in
            try await source.client.put("a", "former")
            try await source.client.delete(.key("a"))
            try await source.record(after: source.base, through: source.base + 2)
            try await source.client.put("a", "again")
            let tail = try await LogEnd(of: source.log, at: source.base + 2).tail
            let answer = try await tail.confirm(at: EtcdEndpoints(source.client, []), of: orders)
            #expect(tail.hasWrite && answer == .confirmed)
        }
    }

    enum Fork: CaseIterable {
        case sameRevision, lostDeletion, largeValue, onlyBackup
    }

    @Test("The recorder finds another history, and neither stores nor promises any of it", arguments: Fork.allCases)
    func forks(fork: Fork) async throws {
        try await withLogSource { source in
            let value = String(repeating: "x", count: fork == .largeValue ? 100_000 : 1)
            try await source.client.put("a", value)
            if fork == .lostDeletion { try await source.client.delete(.key("a")) }
            let end = try await source.client.latestRevision()
            if fork == .onlyBackup {
                _ = try await backUp(source, "b")
            } else {
                try await source.record(after: source.base, through: end)
            }
            try await replaceData(of: source)
            if fork == .lostDeletion { try await source.client.put("a", value) }
            for _ in 0..<(fork == .sameRevision ? 1 : 3) { try await source.client.put("b", value) }
            var options = ChangeLogRecorder.Options()
            options.interval = .milliseconds(20)
            options.isResumed = true
            let recorder = ChangeLogRecorder(
                source.log, of: EtcdEndpoints(source.client, []), clusterID: source.clusterID, options: options)
            let segments = try await source.log.segments()
            let error = await #expect(throws: ArchiveError.self) {
                try await recorder.run(after: end) { #expect($0.problem != nil) }
            }
            #expect(error?.lostRevision == end)
            #expect(try await source.log.segments() == segments)
        }
    }

    @Test(
        "While only the watch answers, its changes wait; after that they are stored, and compared later",
        arguments: [Fork.largeValue, .onlyBackup], [true, false])
    func lateAnswer(fork: Fork, isInTime: Bool) async throws {
        try await withLogSource { source in
            try await source.client.put("a", "former")
            let end = try await source.client.latestRevision()
            if fork == .onlyBackup {
                _ = try await backUp(source, "b")
            } else {
                try await source.record(after: source.base, through: end)
            }
            try await replaceData(of: source)
            try await source.client.put("b", "other")
            let segments = try await source.log.segments()
            let refusals = Mutex(0)
            var client = source.client
            client.isBarred = { _ in
                refusals.withLock { (left: inout Int) -> Bool in
                    left -= 1
                    return left >= 0
                }
            }
            let members = EtcdEndpoints(client, [])
            var options = ChangeLogRecorder.Options()
            options.interval = .milliseconds(20)
            options.isResumed = true
            options.confirmation = isInTime ? .seconds(600) : .zero
            let recorder = ChangeLogRecorder(source.log, of: members, clusterID: source.clusterID, options: options)
            let error = await #expect(throws: ArchiveError.self) {
                try await ChangeFeed.with(members, after: end, care: options.care) { feed in
                    try await eventually("the watch is established") { feed.isEstablished }
                    refusals.withLock { $0 = isInTime ? 30 : .max }
                    try await source.client.put("b", "later")
                    try await recorder.run(feed, after: end) { progress in
                        if progress.revision > end { refusals.withLock { $0 = 0 } }
                    }
                }
            }
            #expect(error?.lostRevision == end)
            #expect(try await (source.log.segments() == segments) == isInTime)
        }
    }

    @Test("A segment of the former history that waits for the storage is stored before the recorder ends")
    func formerEnd() async throws {
        try await withLogSource { source in
            let isWaiting = Mutex(false)
            let isDown = Mutex(true)
            let members = EtcdEndpoints(source.client, [])
            var options = ChangeLogRecorder.Options()
            options.interval = .milliseconds(20)
            let recorder = ChangeLogRecorder(
                source.log, of: members, clusterID: source.clusterID, options: options,
                willStore: {
                    isWaiting.withLock { $0 = true }
                    while isDown.withLock({ $0 }) { try await Task.sleep(for: .milliseconds(20)) }
                })
            try await ChangeFeed.with(members, after: source.base, care: options.care) { feed in
                let run = Task { [base = source.base] in try await recorder.run(feed, after: base) { _ in } }
                defer { run.cancel() }
                try await source.client.put("a", "former")
                try await eventually("the segment waits") { isWaiting.withLock { $0 } }
                try await replaceData(of: source)
                for _ in 0..<3 { try await source.client.put("b", "other") }
                try await eventually("the watch is back") { feed.connections > 1 && feed.isEstablished }
                try await Task.sleep(for: .seconds(1))
                isDown.withLock { $0 = false }
                let error = await #expect(throws: ArchiveError.self) { try await run.value }
                #expect(error?.lostRevision == source.base + 1)
            }
            #expect(try await source.log.segments().map(\.through) == [source.base + 1])
        }
    }

    @Test("Changes that wait for the confirmation of their connection stay for the next reader")
    func waitingChanges() async throws {
        try await withLogSource { source in
            let members = EtcdEndpoints(source.client, [])
            try await ChangeFeed.with(members, after: source.base, care: MemberCare()) { feed in
                try await source.client.put("a", "1")
                await #expect(throws: CancellationError.self) {
                    _ = try await feed.next(
                        after: source.base, confirmedBy: { _ in throw CancellationError() }, unless: { _ in true })
                }
                let batch = try await feed.next(after: source.base, confirmedBy: { _ in }, unless: { _ in true })
                #expect(batch.revision == source.base + 1)
            }
        }
    }

    /// Makes a backup as the controller does.
    private func backUp(_ source: LogSource, _ name: String, doubt: String = "") async throws -> BackupManifest {
        var origin = BackupPipeline.Origin(
            clusterID: source.clusterID, memberName: "m", memberID: 1, endpoint: source.etcd.endpoints[0],
            etcdVersion: "3.4.23", doubt: doubt)
        origin.stored = try await source.archive.precedents(of: orders).revisions
        return try await BackupPipeline(storage: source.storage, writer: "test").run(
            BackupID(cluster: orders, name: name), from: origin, try await source.client.snapshot())
    }

    /// Restores the first snapshot into the same cluster.
    private func replaceData(of source: LogSource) async throws {
        let member = source.etcd.members[0]
        try await source.etcd.stop(0)
        rename(member.dataDirectory, "\(member.dataDirectory)-former")
        try await source.etcd.restore(source.snapshot)
        try await source.etcd.restart(0)
    }
}
