import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// `lodestone rehearse` on members that Lodestone does not run.
@Suite(.timeLimit(.minutes(10)), .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
struct RehearsalTests {
    /// Rehearses with the first member, and requires an exit code and that no copy is left.
    @discardableResult
    private func rehearse(
        _ etcd: RealEtcd, from current: RealEtcd.Version, to program: String?, exit: Int32
    ) async throws -> Value {
        let work = try TemporaryDirectory("rehearsal")
        let result = try await ChildProcess.run(
            ControllerFixture.executable,
            [
                "rehearse", etcd.members[0].dataDirectory, "--etcd", try #require(program), "--current-etcd",
                try #require(current.directory), "--work-dir", work.path, "-o", "json",
            ], timeout: .seconds(240))
        try #require(result.status == exit, "\(result)")
        #expect(directoryEntries(work.path).isEmpty)
        return try Value(json: result.output)
    }

    @Test("A member that is being written to is rehearsed, and its copy reaches no peer")
    func running() async throws {
        try await withRealEtcd(members: 2, snapshotCount: 20) { etcd in
            let traffic = try ClientTraffic.start(at: etcd.endpoints, rate: 60)
            try await etcd.etcdctl("put", "k", "v")
            let new = try #require(RealEtcd.Version.v3_5_30.directory)
            // In the place of etcd, this program first tries the real peer.
            let (program, attempts) = ("\(etcd.scratchDirectory)/new", "\(etcd.scratchDirectory)/attempts")
            try writeTextFile(
                program,
                """
                #!/bin/bash
                if (: </dev/tcp/127.0.0.1/\(etcd.members[1].peerPort)) 2>>\(attempts).errors
                then echo reached; else echo refused; fi >>\(attempts)
                exec \(new)/etcd "$@"
                """, mode: 0o755)
            let result = try await rehearse(etcd, from: .v3_4, to: program, exit: 0)
            let report = try await traffic.end()
            #expect(report.lost.isEmpty && report.stale == 0, "\(report)")
            // The first and the last run only print the version, and show that the peer can be reached.
            #expect(readTextFile(attempts) == "reached\nrefused\nrefused\nreached\n")
            // That is the filter, which works without root too, and not only the namespace.
            #expect(readTextFile("\(attempts).errors")?.contains("socket: Operation not permitted") == true)

            let engine = HTTPEngine(name: "rehearsal")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let real = try await client.hashKV(revision: try #require(result["revision"]?.integer))
            #expect(result["hash"]?.integer == Int64(real.hash) && result["members"]?.array?.count == 2)
        }
    }

    @Test("A flag of the member that the new version has removed fails")
    func flags() async throws {
        try await withRealEtcd(extraArguments: ["--log-package-levels", "etcdmain=INFO"]) { etcd in
            let result = try await rehearse(etcd, from: .v3_4, to: RealEtcd.Version.v3_5_30.directory, exit: 3)
            #expect(
                result["reason"] == "FlagsRejected"
                    && result["message"]?.string?.hasSuffix("'s --log-package-levels") == true)
        }
    }

    @Test("Keys that are only in the log count, and a version that serves other data fails")
    func log() async throws {
        try await withRealEtcd(extraArguments: ["--backend-batch-interval", "1h"]) { etcd in
            let (data, other) = (etcd.members[0].dataDirectory, "\(etcd.scratchDirectory)/other")
            try await etcd.etcdctl("put", "k", "v")
            try await etcd.kill(0)
            let before = try readFile("\(data)/member/snap/db")
            #expect(try DatabaseFile(path: "\(data)/member/snap/db").summary().liveKeys == 0)
            try await withRealEtcd { second in
                for key in ["a", "b", "c"] { try await second.etcdctl("put", key, "v") }
                try await second.stop(0)
                try writeTextFile(
                    other,
                    """
                    #!/bin/sh
                    [ "$1" = --version ] || cp \(second.members[0].dataDirectory)/member/snap/db new/member/snap/db
                    exec \(try #require(RealEtcd.Version.v3_5_30.directory))/etcd "$@"
                    """, mode: 0o755)
                let result = try await rehearse(etcd, from: .v3_4, to: other, exit: 3)
                #expect(result["reason"] == "DataDiffers" && result["keys"] == 1, "\(result.json)")
            }
            #expect(try readFile("\(data)/member/snap/db") == before)
        }
    }

    @Test(
        "Keys of the API v2 stop 3.6, in the log and in the store, until the remedy is followed",
        .enabled(if: RealEtcd.isAvailable(.v3_6), "an etcd is missing"), arguments: [false, true])
    func trapOfV2Keys(hasSnapshots: Bool) async throws {
        try await withRealEtcd(
            version: .v3_5_30, snapshotCount: hasSnapshots ? 1 : nil, extraArguments: EtcdV2Store.arguments
        ) { etcd in
            let engine = HTTPEngine(name: "v2")
            defer { engine.shutdown() }
            let (store, new) = (
                try EtcdV2Store(engine: engine, url: etcd.endpoints[0]), RealEtcd.Version.v3_6.directory
            )
            _ = try await store.put("/flannel", "1")
            try await etcd.restart(0)
            for key in ["a", "b"] { try await etcd.etcdctl("put", key, "v") }
            let result = try await rehearse(etcd, from: .v3_5_30, to: new, exit: 3)
            #expect(result["reason"]?.string == (hasSnapshots ? "V2DataPresent" : "V2RequestsInLog"))
            _ = try await store.delete("/flannel")
            for key in ["a", "b"] { try await etcd.etcdctl("put", key, "v") }
            try await etcd.stop(0)
            try await rehearse(etcd, from: .v3_5_30, to: new, exit: hasSnapshots ? 0 : 3)
        }
    }

    @Test(
        "A member that only the v2 store has removed returns with 3.6, until the remedy is followed",
        .enabled(if: RealEtcd.isAvailable(.v3_5_16) && RealEtcd.isAvailable(.v3_6), "an etcd is missing"))
    func trapOfRemovedMembers() async throws {
        try await withRealEtcd { former in
            // The restore of etcd 3.4 leaves the former members in the database.
            let (snapshot, new) = ("\(former.scratchDirectory)/snapshot", RealEtcd.Version.v3_6.directory)
            try await former.etcdctl("snapshot", "save", snapshot)
            try await withRealEtcd(snapshotCount: 1, snapshot: snapshot) { etcd in
                try await etcd.restart(0, version: .v3_5_16)
                try await eventually("the cluster has 3.5", timeout: .seconds(30)) {
                    readTextFile(etcd.members[0].logFile)?.contains(#""to":"3.5""#) == true
                }
                for key in ["a", "b"] { try await etcd.etcdctl("put", key, "v") }
                let result = try await rehearse(etcd, from: .v3_5_16, to: new, exit: 3)
                #expect(result["reason"] == "MembershipDiffers", "\(result.json)")
                #expect(result["message"]?.string?.contains("(\(former.members[0].peerURL)) is a member again") == true)
                try await etcd.restart(0, version: .v3_5_30)
                for key in ["a", "b"] { try await etcd.etcdctl("put", key, "v") }
                try await etcd.stop(0)
                try await rehearse(etcd, from: .v3_5_30, to: new, exit: 0)
            }
        }
    }
}
