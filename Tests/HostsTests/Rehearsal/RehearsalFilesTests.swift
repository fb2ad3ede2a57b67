import Etcd
import Glibc
import TestSupport
import Testing
import Transport

@testable import Hosts

@Suite(.timeLimit(.minutes(5)))
struct RehearsalFilesTests {
    @Test("The pages of a moment turn a later copy into the database of that moment, until a compaction")
    func moment() async throws {
        try await withRealEtcd(extraArguments: ["--backend-batch-limit", "1"]) { etcd in
            let engine = HTTPEngine(name: "moment")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let path = MemberFiles(in: etcd.members[0].dataDirectory).database
            let file = open(path, O_RDONLY | O_CLOEXEC)
            defer { close(file) }
            func moment(after writes: Int) async throws -> DatabaseMoment {
                for index in 0..<writes { try await client.put("k\(index % 50)", String(repeating: "v", count: 1500)) }
                while true { if let moment = try DatabaseMoment(of: file, path: path) { return moment } }
            }
            let first = try await moment(after: 400)
            #expect(first.lasts(until: try await moment(after: 100)))
            #expect(first.pages.count < 20)
            var bytes = Array(try readFile(path).prefix(first.byteCount))
            for (offset, page) in first.pages { bytes.replaceSubrange(offset..<offset + page.count, with: page) }
            try writeFile(bytes, to: "\(etcd.scratchDirectory)/copy")
            let summary = try DatabaseFile(path: "\(etcd.scratchDirectory)/copy").summary()
            #expect(summary.revision == 401)
            #expect(try await client.hashKV(revision: 401).hash == summary.hash.hash)

            _ = try await client.compact(at: 450, isPhysical: true)
            #expect(!first.lasts(until: try await moment(after: 1)))
        }
    }

    @Test("Rehearsals take turns, remove what a killed one has left, and use no directory of others")
    func room() async throws {
        try await withTemporaryDirectory { directory in
            var first = try RehearsalRoom(in: directory)
            let path = try #require(first?.path)
            try writeTextFile("\(path)/db", "data")
            RehearsalRoom.sweep(directory)
            #expect(try RehearsalRoom(in: directory) == nil)
            #expect(directoryEntries(path) == ["db"])
            let free = try FileSystemSpace.at(path).available
            #expect(throws: RehearsalError.self) { try first?.requireSpace(for: free) }
            first = nil
            try await eventually("the directory is removed") {
                RehearsalRoom.sweep(directory)
                return access(path, F_OK) != 0
            }
            try #require(symlink(directory, path) == 0)
            #expect(throws: NodeError.self) { _ = try RehearsalRoom(in: directory) }
        }
    }
}
