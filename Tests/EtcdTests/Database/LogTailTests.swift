import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Etcd

@Suite(.timeLimit(.minutes(5)))
struct LogTailTests {
    @Test("The log alone shows which members have joined and are still there", arguments: RealEtcd.availableVersions)
    func members(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let log = "\(etcd.members[0].dataDirectory)/member/wal/0000000000000000-0000000000000000.wal"
            try await etcd.etcdctl("member", "add", "b", "--learner", "--peer-urls", "http://127.0.0.1:9")
            let both = LoggedMembers(files: [log + ".missing", log]).members
            try #require(both.count == 2)
            #expect(both[1].peerURLs == ["http://127.0.0.1:9"])
            try await etcd.etcdctl("member", "remove", both[1].id.text)
            #expect(LoggedMembers(files: [log]).members == [both[0]])
        }
    }

    /// A record of a log: its type, and the numbers with which it begins.
    private typealias Record = (type: UInt64, numbers: [UInt64])

    private static func entry(_ index: UInt64, term: UInt64 = 2) -> Record { (LogRecord.entry, [0, term, index]) }
    private static func commit(_ index: UInt64) -> Record { (LogRecord.state, [2, 1, index]) }

    /// Writes files that begin at the given indexes, with a put in each entry, and reads the entries after the second.
    private static func tail(of files: [(first: Int, records: [Record])]) throws -> LogTail {
        let directory = try TemporaryDirectory("wal")
        defer { withExtendedLifetime(directory) {} }
        var sum = CRC32C()
        var paths: [String] = []
        for (first, records) in files {
            var bytes = LogRecord.frame(LogRecord.start, [], &sum)
            for (type, numbers) in records {
                var message = ProtobufWriter()
                for (place, number) in numbers.enumerated() { message.uint64(place + 1, number, isRequired: true) }
                if type == LogRecord.entry { message.message(4) { $0.message(4) { $0.string(1, "key") } } }
                bytes += LogRecord.frame(type, message.bytes, &sum)
            }
            paths.append(directory.file("\(paths.count)-000000000000000\(first).wal"))
            try writeFile(bytes, to: paths[paths.count - 1])
        }
        return LogTail(files: paths, after: 2)
    }

    @Test("Entries that a later leader has replaced, or may have replaced, are no writes")
    func replaced() throws {
        let start = (1...5).map { Self.entry($0) }
        let whole = try Self.tail(of: [(0, start + [Self.commit(3)])])
        #expect(whole.writes == 3 && whole.reliable == whole && !whole.isDamaged)
        let overwritten = try Self.tail(of: [(0, start + [Self.entry(4, term: 3)])])
        #expect(overwritten.writes == 2 && overwritten.term == 3 && !overwritten.isDamaged)
        let received = try Self.tail(of: [(0, start + [(LogRecord.snapshot, [2, 3])])])
        #expect(received.writes == 0 && received.term == 3 && received.index == 2 && !received.isDamaged)
        let gap = try Self.tail(of: [(0, start + [Self.commit(3), Self.entry(8, term: 3), Self.commit(8)])])
        #expect(gap.isDamaged && gap.writes == 3 && gap.reliable.writes == 1)
    }

    @Test("A log whose last file has no entry yet keeps its term")
    func begun() throws {
        let tail = try Self.tail(of: [(0, [Self.entry(1), Self.entry(2)]), (3, [Self.commit(2)])])
        #expect(tail.term == 2 && tail.index == 2 && !tail.isDamaged)
    }

    @Test(
        "A received database counts once its raft snapshot is written",
        arguments: [
            (["2-05.snap"], "db"), (["2-05.snap", "09.snap.db"], "db"),
            (["2-05.snap", "3-09.snap", "09.snap.db"], "09.snap.db"),
        ])
    func received(names: [String], database: String) throws {
        let directory = try TemporaryDirectory("snap")
        for name in names + ["db"] { try writeTextFile(directory.file(name), "") }
        #expect(RaftSnapshot.database(in: directory.path) == directory.file(database))
    }

    @Test("etcd starts on the directory of a trial, and serves no client", arguments: RealEtcd.availableVersions)
    func trial(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let member = "\(etcd.members[0].dataDirectory)/member"
            try await etcd.stop(0)
            try File.removeTree(member)
            try File.makeDirectory("\(member)/snap")
            try TailReplay.prepareEmpty(member)
            #expect(!TailReplay.isFinished(in: member))
            try await etcd.launch(0)
            try await eventually("etcd has started", timeout: .seconds(60)) { TailReplay.isFinished(in: member) }
            #expect(await code { try await etcd.client(timeout: .seconds(1)).put("a", "1") } != nil)
            try await etcd.kill(0)
        }
    }

    @Test(
        "etcd applies the log after an older database to the same keys, leases and users",
        arguments: RealEtcd.availableVersions)
    func replay(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let member = "\(etcd.members[0].dataDirectory)/member"
            let path = "\(member)/snap/db"
            func digest() throws -> [UInt8] {
                let file = try DatabaseFile(path: path)
                return try RestoredCluster.digest(of: file, hashKV: try file.summary().hash.hash)
            }
            try await etcd.etcdctl("put", "a", "1")
            try await etcd.stop(0)
            let (older, applied) = (try readFile(path), try DatabaseFile(path: path).storedMembers().index)
            try await etcd.launch(0)
            try await etcd.waitUntilHealthy()
            let lease = try await etcd.etcdctl("lease", "grant", "600").split(separator: " ")[1]
            try await etcd.etcdctl("put", "b", "marked-value", "--lease", String(lease))
            try await etcd.etcdctl("role", "add", "reader")
            try await etcd.etcdctl("del", "a")
            try await etcd.client().proposeNothing(timeout: .seconds(20))
            try await etcd.stop(0)
            let wanted = try digest()
            let log = "\(member)/wal/0000000000000000-0000000000000000.wal"
            let tail = LogTail(files: [log], after: applied)
            #expect(tail.changes == 5 && tail.writes == 2 && !tail.isDamaged)
            #expect(
                LogTail(files: [log], after: tail.index + 1).isDamaged && LogTail(files: [], after: applied).isDamaged)

            // A changed byte or a hole ends the requests; a torn last record is no damage.
            let bytes = try #require(try File.read(log, upTo: 16_384))
            let mark = try #require(bytes.firstRange(of: Array("marked-value".utf8))).lowerBound
            for (zeros, isDamaged) in [(1, true), (64, true), (bytes.count - mark, false)] {
                var harmed = bytes
                harmed.replaceSubrange(mark..<(mark + zeros), with: [UInt8](repeating: 0, count: zeros))
                try writeFile(harmed, to: log)
                let rest = LogTail(files: [log], after: applied)
                #expect(rest.changes == 1 && rest.isDamaged == isDamaged, "\(zeros)")
            }

            try File.removeTree(member)
            try File.makeDirectory("\(member)/snap")
            try writeFile(older, to: path)
            try TailReplay.prepare(member, with: tail)
            #expect(!TailReplay.isFinished(in: member))
            try await etcd.launch(0)
            try await eventually("the log is applied", timeout: .seconds(60)) { TailReplay.isFinished(in: member) }
            try await etcd.kill(0)
            #expect(try digest() == wanted)
        }
    }
}
