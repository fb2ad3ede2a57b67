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
            try await etcd.stop(0)
            let wanted = try digest()
            let log = "\(member)/wal/0000000000000000-0000000000000000.wal"
            let tail = LogTail(files: [log], after: applied)
            #expect(tail.changes == 4 && !tail.isDamaged)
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
