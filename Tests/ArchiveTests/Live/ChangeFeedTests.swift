import Crypto
import Etcd
import Model
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Archive

/// Catching up without a watch that is far behind; the member's counters show where the changes came from.
@Suite(.timeLimit(.minutes(10)))
struct ChangeFeedTests {
    private static let versions = [RealEtcd.Version.v3_4, .v3_5_30, .v3_6, .v3_7].filter(RealEtcd.isAvailable)

    /// Allows no watch that needs more than one answer to catch up.
    private static func care(_ source: LogSource) -> MemberCare {
        MemberCare(scratch: source.directory) { HoldRule(limit: .milliseconds(5)) }
    }

    /// Writes revisions, and returns the last one.
    @discardableResult
    private static func write(_ count: Int, size: Int = 10, to client: EtcdClient) async throws -> Int64 {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for writer in 0..<4 {
                group.addTask {
                    for number in 0..<count / 4 {
                        try await client.put(Array("/\(writer)/\(number % 50)".utf8), .init(repeating: 1, count: size))
                    }
                }
            }
            try await group.waitForAll()
        }
        return try await client.latestRevision()
    }

    private static func read(_ feed: ChangeFeed, through last: Int64) async throws -> [WatchEvent] {
        var events: [WatchEvent] = []
        while events.last?.keyValue.modRevision ?? 0 < last {
            try await feed.next().forEachEvent { events.append(WatchEvent($0)) }
        }
        return events
    }

    @Test("A transaction at the compact revision is delivered whole, or not at all", arguments: versions)
    func atCompaction(version: RealEtcd.Version) async throws {
        try await withLogSource(version: version) { source in
            try await source.client.commit(
                Transaction(then: [
                    .deleteRange(DeleteRangeRequest(.key(Array("/registry/pods/pod-1".utf8)))),
                    .put(PutRequest([47], [1])),
                ]))
            try await source.client.compact(at: source.base + 1, isPhysical: true)
            do {
                let events = try await ChangeFeed.with(
                    EtcdEndpoints(source.client), after: source.base, care: MemberCare()
                ) {
                    try await Self.read($0, through: source.base + 1)
                }
                #expect(events.map(\.kind) == [.delete, .put])
            } catch let error as EtcdError {
                #expect(error.code == .compacted && version == .v3_4)
            }
        }
    }

    @Test("A snapshot delivers the same changes as a watch, and the watch continues them", arguments: versions)
    func sameChanges(version: RealEtcd.Version) async throws {
        try await withLogSource(version: version) { source in
            for _ in 0..<60 { try await source.act() }
            let head = try await Self.write(1200, size: 2000, to: source.client)
            // The history begins exactly at the first missing revision.
            try await source.client.compact(at: source.base)
            let before = try await MemberWork(of: source.etcd.members[0])
            let found = try await ChangeFeed.with(
                EtcdEndpoints(source.client), after: source.base, care: Self.care(source)
            ) { feed in
                let past = try await Self.read(feed, through: head)
                try await source.client.put("later", "1")
                return try await past + Self.read(feed, through: head + 1)
            }
            let work = try await MemberWork(of: source.etcd.members[0])
            #expect(work.snapshots == before.snapshots + 1 && work.events == 1, "\(work)")
            var expected: [WatchEvent] = []
            try await source.client.withWatchStream { stream in
                let watch = stream.watch(.all, from: source.base + 1)
                while expected.last?.keyValue.modRevision != head + 1 { expected += try await watch.next().events }
            }
            #expect(found.count == expected.count && zip(found, expected).allSatisfy { $0 == $1 })
        }
    }

    @Test(
        "Few revisions come from a snapshot if they have many keys or large values",
        arguments: versions, [(keys: 1, size: 500, snapshots: 0), (20, 10, 1), (1, 20_000, 1)])
    func largeRevisions(version: RealEtcd.Version, each: (keys: Int, size: Int, snapshots: Int)) async throws {
        try await withLogSource(version: version) { source in
            let value = [UInt8](repeating: 1, count: each.size)
            for _ in 0..<300 {
                try await source.client.commit(
                    Transaction(then: (0..<each.keys).map { .put(PutRequest([47, UInt8($0)], value)) }))
            }
            try await eventually("the file has grown") { try await source.client.status().databaseSize > 100_000 }
            let before = try await MemberWork(of: source.etcd.members[0])
            let found = try await ChangeFeed.with(
                EtcdEndpoints(source.client), after: source.base, care: Self.care(source)
            ) { try await Self.read($0, through: source.base + 300) }
            #expect(found.count == 300 * each.keys)
            let work = try await MemberWork(of: source.etcd.members[0])
            #expect(work.snapshots - before.snapshots == each.snapshots)
            if each.snapshots > 0 { #expect(work.events == 16 * each.keys) }
        }
    }

    @Test("Compacted changes are reported without a snapshot, and few changes need none")
    func withoutSnapshot() async throws {
        try await withLogSource { source in
            let (members, care) = (EtcdEndpoints(source.client), Self.care(source))
            let head = try await Self.write(1200, to: source.client)
            try await source.client.compact(at: source.base + 2)
            let before = try await MemberWork(of: source.etcd.members[0])
            let error = await #expect(throws: EtcdError.self) {
                try await ChangeFeed.with(members, after: source.base, care: care) { try await $0.next() }
            }
            #expect(error?.code == .compacted)
            let few = try await ChangeFeed.with(members, after: head - 5, care: care) {
                try await Self.read($0, through: head)
            }
            #expect(few.count == 5)
            #expect(try await MemberWork(of: source.etcd.members[0]).snapshots == before.snapshots)
        }
    }

    @Test(
        "A reader that stops does not leave the watch behind, also if its changes do not fit", arguments: [true, false])
    func slowReader(fits: Bool) async throws {
        try await withLogSource { source in
            var care = Self.care(source)
            if !fits { care.backlogSize = 0 }
            let member = source.etcd.members[0]
            let before = try await MemberWork(of: member)
            try await ChangeFeed.with(EtcdEndpoints(source.client), after: source.base, care: care) { feed in
                try await eventually("the watch is open") { feed.isEstablished }
                var head = try await Self.write(2000, size: 4000, to: source.client)
                if fits {
                    try await eventually("all is sent") { try await MemberWork(of: member).events == 2000 }
                    // The member is no longer needed for these changes.
                    try await source.client.compact(at: head)
                } else {
                    try await eventually("the watch has ended") { !feed.isEstablished }
                    head = try await Self.write(1200, to: source.client)
                }
                let revisions = try await Self.read(feed, through: head).map(\.keyValue.modRevision)
                #expect(revisions.elementsEqual((source.base + 1)...head))
            }
            let work = try await MemberWork(of: member)
            #expect(work.snapshots == before.snapshots + (fits ? 0 : 1) && work.events <= 2000, "\(work)")
        }
    }

    @Test("After a broken connection, the watch does not begin again far behind")
    func reconnection() async throws {
        try await withLogSource { source in
            let member = source.etcd.members[0]
            try await FaultyProxy.with(to: member.clientPort) { proxy in
                let engine = HTTPEngine()
                defer { engine.shutdown() }
                let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: "http://127.0.0.1:\(proxy.port)"))
                try await ChangeFeed.with(EtcdEndpoints(client), after: source.base, care: Self.care(source)) { feed in
                    try await eventually("the watch is open") { feed.isEstablished }
                    proxy.set(.cut(afterBytes: 0))
                    try await eventually("the watch is broken") { !feed.isEstablished }
                    let head = try await Self.write(1200, to: source.client)
                    let sent = try await MemberWork(of: member).events
                    proxy.set(.none)
                    #expect(try await Self.read(feed, through: head).count == 1200)
                    #expect(try await MemberWork(of: member).events == sent)
                }
            }
        }
    }

    @Test("A user that gets no snapshot is refused, and does not watch from far behind")
    func refusedSnapshot() async throws {
        try await withLogSource { source in
            try await Self.write(1200, to: source.client)
            for user in ["root", "reader"] {
                try await source.client.userAdd(user, password: "secret")
                try await source.client.roleAdd(user)
                try await source.client.userGrantRole(user, role: user)
            }
            try await source.client.roleGrantPermission("reader", EtcdPermission(.read, on: .all))
            try await source.client.authEnable()
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let reader = EtcdClient(
                engine: engine, endpoint: source.client.endpoint,
                credentials: EtcdCredentials(user: "reader", password: "secret"))
            let failure = await #expect(throws: SnapshotFailure.self) {
                try await ChangeFeed.with(EtcdEndpoints(reader), after: source.base, care: Self.care(source)) {
                    try await $0.next()
                }
            }
            #expect(failure?.kind == .refused && failure?.detail.contains("1200 revisions") == true)
            #expect(try await MemberWork(of: source.etcd.members[0]).events == 0)
        }
    }

    @Test("The log marks caught-up changes, restores them exactly, and fills a hole in the same way")
    func changeLog() async throws {
        try await withLogSource { source in
            var options = ChangeLogRecorder.Options()
            let paused = Timestamp(secondsSinceEpoch: 1_700_000_000)
            (options.interval, options.care, options.knownAt) = (.milliseconds(20), Self.care(source), paused)
            let recorder = ChangeLogRecorder(
                source.log, of: EtcdEndpoints(source.client), clusterID: source.clusterID, options: options)
            func entries() async throws -> [LogSegment.Entry] {
                var entries: [LogSegment.Entry] = []
                for (name, key) in try await source.log.objects().sorted(by: { $0.key < $1.key }) {
                    entries += try await source.log.read(name, at: key).entries
                }
                return entries
            }
            for _ in 0..<30 { try await source.act() }
            let head = try await Self.write(1200, to: source.client)
            try await withThrowingTaskGroup(of: Void.self) { group in
                let stored = Mutex<Int64>(0)
                defer { group.cancelAll() }
                group.addTask {
                    try await recorder.run(after: source.base) { update in stored.withLock { $0 = update.revision } }
                }
                try await eventually("the log has caught up", timeout: .seconds(60)) { stored.withLock { $0 == head } }
                try await source.client.put("later", "1")
                try await eventually("the log continues", timeout: .seconds(60)) { stored.withLock { $0 > head } }
            }
            let recorded = try await entries()
            #expect(recorded.dropLast().allSatisfy { $0.isCaughtUp && $0.notBefore == paused })
            #expect(recorded.last?.isCaughtUp == false)
            let path = "\(source.directory)/all.db"
            let last = try await source.log.reach(behind: source.base)
            _ = try await source.log.rebuild(through: last, from: try DatabaseFile(path: source.snapshot), to: path)
            let hash = try await source.client.hashKV().hash
            #expect(try DatabaseFile(path: path).summary().hash.hash == hash)

            try await source.log.remove(through: head)
            let end = paused + .seconds(5)
            try await recorder.refill(after: source.base, through: head - 3, notBefore: paused, notAfter: end)
            // The segment of the last write was kept.
            let refilled = try await entries().dropLast()
            #expect(refilled.map(\.change).elementsEqual(recorded.dropLast(4).map(\.change)))
            #expect(refilled.allSatisfy { $0.isCaughtUp && $0.time == end })
            #expect(try await MemberWork(of: source.etcd.members[0]).events == 1)
        }
    }

    @Test("A storage that hangs does not keep the member's snapshot open")
    func hangingStorage() async throws {
        try await withLogSource { source in
            // More than all buffers between the member and the storage hold.
            var random = TestSeed.generator()
            let noise = (0..<1 << 17).flatMap { _ in withUnsafeBytes(of: random.next(), Array.init) }
            for number in 0..<40 { try await source.client.put(Array("/large/\(number)".utf8), noise) }
            let member = source.etcd.members[0]
            let before = try await MemberWork(of: member)
            let storage = HangingStorage(source.storage)
            let key = SealingKey(id: "k1", bytes: [UInt8](repeating: 9, count: SealingKey.byteCount))
            let pipeline = BackupPipeline(
                storage: storage, writer: "test", form: StoredForm(compression: .none, key: key),
                scratch: "/dev/shm")  // A mount is another file system than the scratch directory.
            let backup = Task {
                try await pipeline.run(
                    BackupID(cluster: orders, name: "b1"), from: origin, DeferredSnapshot(of: source.client))
            }
            defer { storage.release() }
            try await eventually("the snapshot has ended", timeout: .seconds(60)) {
                let work = try await MemberWork(of: member)
                return work.snapshots > before.snapshots && work.openSnapshots == 0
            }
            storage.release()
            await #expect(throws: ArchiveError.self) { try await backup.value }

            // A reader without a scratch file stops reading instead.
            var pieces = try await source.client.snapshot(readerTimeout: .seconds(2)).makeAsyncIterator()
            try await eventually("that snapshot has ended too", timeout: .seconds(20)) {
                let work = try await MemberWork(of: member)
                return work.snapshots == before.snapshots + 2 && work.openSnapshots == 0
            }
            let error = await #expect(throws: EtcdError.self) { _ = try await pieces.next() }
            #expect(error?.message.contains("could not be stored for 2s") == true)
        }
    }
}
