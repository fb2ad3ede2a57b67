import Glibc
import Model
import TestSupport
import Testing
import Transport

@testable import Archive

/// The conformance tests of storages and the special cases of S3, on a real server.
@Suite(.serialized, SharedS3(), .timeLimit(.minutes(15)), .enabled(if: RealS3.isInstalled, "Ceph is not installed"))
struct S3StorageTests {
    @Test("A bucket passes the conformance tests of storages, at its root, below a prefix and with many pages")
    func conformance() async throws {
        try await SharedS3.with { server in
            try await S3Fixture.with(server) { fixture in
                for prefix in ["", "fleet/a", "ü +=:*()@,'!$;&?#%25~\"<>\\"] {
                    let storage = try fixture.storage(prefix: prefix) { $0.pageSize = 7 }
                    try await BackupStorageConformance(storage, manyObjects: 20).run()
                }
                #expect(try await fixture.storage().list(below: ObjectKey([])).isEmpty)
                #expect(
                    directoryEntries(fixture.staging).flatMap { directoryEntries("\(fixture.staging)/\($0)") } == [])
                try await foreignNames(fixture)
            }
        }
    }

    @Test("Files in several parts arrive unchanged, and the second of two writers of a key gets an error")
    func writers() async throws {
        try await SharedS3.with { server in
            try await S3Fixture.with(server) { fixture in
                try await parts(fixture)
                try await racers(fixture)
            }
        }
    }

    @Test("An interrupted upload is resumed, and only leftovers of dead writers are deleted")
    func interrupted() async throws {
        try await SharedS3.with { server in
            try await S3Fixture.with(server) { fixture in
                try await resume(fixture)
                try await leftovers(fixture)
            }
        }
    }

    @Test("Errors of the server contain a remedy, and objects with a lock are kept")
    func refused() async throws {
        try await SharedS3.with { server in
            try await refusals(server)
            try await objectLock(server)
        }
    }

    /// Objects with names that are not valid keys are ignored and not changed.
    private func foreignNames(_ fixture: S3Fixture) async throws {
        let storage = try fixture.storage(prefix: "f")
        let names = [
            "f/a b", "f/ä", "f/x//y", "f/dir/", "f/<&>\"'", "f/\u{1}\u{7f}", "f/.hidden", "f/+%2F", "fa/good", "f",
        ]
        for name in names {
            var request = S3Request("PUT", name)
            request.setBody([1])
            try await storage.client.send(request)
        }
        try await fixture.write([1, 2], to: try ObjectKey(["good", "one"]), in: storage)
        #expect(try await storage.list(below: ObjectKey([])).map(\.key.description) == ["good/one"])
        let seen = try await S3Listing(client: storage.client).objects(below: "f").map(\.name)
        #expect(Set(seen) == Set(names + ["f/good/one"]))
        for name in seen { try await storage.client.send(S3Request("DELETE", name)) }
    }

    /// A file of several parts, the last with one byte, arrives unchanged.
    ///
    /// Only the pending parts are in memory.
    private func parts(_ fixture: S3Fixture) async throws {
        let storage = try fixture.storage()
        let bytes = S3Fixture.bytes(2 * S3Options.smallestPart + 1)
        let key = try ObjectKey(["parts", "object"])
        try await fixture.write(bytes, to: key, in: storage)
        #expect(SampleBytes.areEqual(try await storage.read(key).collect(upTo: 1 << 26, of: ""), bytes))
        #expect(try await storage.list(below: ObjectKey(["parts"])).map(\.byteCount) == [bytes.count])
        #expect(try await S3Listing(client: storage.client).uploads(below: "").isEmpty)
    }

    /// One of two writers of a key succeeds and the other gets an error, in one request and in parts.
    ///
    /// Neither leaves anything.
    private func racers(_ fixture: S3Fixture) async throws {
        for (label, size) in [("small", 10), ("parted", S3Options.smallestPart + 10)] {
            let key = try ObjectKey(["race", label])
            let storages = try (0..<2).map { try fixture.storage(staging: "\(fixture.staging)/\($0)") }
            let files = try await [storages[0].stage(key), storages[1].stage(key)]
            for (index, file) in files.enumerated() { try file.append(S3Fixture.bytes(size, seed: UInt64(index))) }
            let results = await withTaskGroup(of: (Int, Result<StoredObject, any Error>).self) { group in
                for index in 0..<2 {
                    group.addTask {
                        do {
                            return (index, .success(try await storages[index].publish(files[index], as: key)))
                        } catch {
                            return (index, .failure(error))
                        }
                    }
                }
                return await group.reduce(into: [Int: Result<StoredObject, any Error>]()) { $0[$1.0] = $1.1 }
            }
            let winners = (0..<2).filter { (try? results[$0]?.get()) != nil }
            // Ceph 16.2 ignores the condition of a completion. If two uploads are completed within a few milliseconds,
            // both may succeed, and the object is one of them, complete.
            #expect(label == "parted" ? !winners.isEmpty : winners.count == 1)
            for index in (0..<2) where !winners.contains(index) {
                #expect(throws: ArchiveError.self) { try results[index]?.get() }
                #expect((errorOf(results[index]) as? ArchiveError)?.code == .exists)
                files[index].discard()
            }
            let stored = try await storages[0].read(key).collect(upTo: 1 << 26, of: "")
            #expect(winners.contains { SampleBytes.areEqual(stored, S3Fixture.bytes(size, seed: UInt64($0))) })
            #expect(try await S3Listing(client: storages[0].client).uploads(below: "").isEmpty)
        }
    }

    private func errorOf<Value>(_ result: Result<Value, any Error>?) -> (any Error)? {
        if case .failure(let error) = result { error } else { nil }
    }

    /// An interrupted upload is resumed and sends no part twice.
    private func resume(_ fixture: S3Fixture) async throws {
        try await FaultyProxy.with(to: fixture.server.port) { proxy in
            let storage = try fixture.storage(port: proxy.port) {
                $0.partsAtOnce = 1
                $0.attempts = 2
            }
            let key = try ObjectKey(["resumed", "object"])
            let bytes = S3Fixture.bytes(4 * S3Options.smallestPart)
            let file = try await storage.stage(key)
            defer { file.discard() }
            try file.append(bytes)
            proxy.set(.cut(afterBytes: S3Options.smallestPart * 5 / 2))
            let error = await #expect(throws: ArchiveError.self) { try await storage.publish(file, as: key) }
            #expect(error?.code == .storageUnavailable)
            #expect(try await fixture.storage().list(below: ObjectKey(["resumed"])).isEmpty)
            let uploads = try await S3Listing(client: fixture.storage().client).uploads(below: "")
            #expect(uploads.count == 1)
            // The removal of other leftovers does not disturb it, because its writer is active.
            #expect(try await fixture.storage().removeLeftovers(below: ObjectKey([])) == 0)
            proxy.set(.none)
            _ = try await storage.publish(file, as: key)
            #expect(proxy.passed < S3Options.smallestPart * 5 / 2)
            #expect(SampleBytes.areEqual(try await storage.read(key).collect(upTo: 1 << 26, of: ""), bytes))
            #expect(try await S3Listing(client: fixture.storage().client).uploads(below: "").isEmpty)
        }
    }

    /// Leftovers of this machine are removed immediately, and uploads of other machines are kept.
    private func leftovers(_ fixture: S3Fixture) async throws {
        try await FaultyProxy.with(to: fixture.server.port) { proxy in
            let own = try fixture.storage(port: proxy.port) { $0.attempts = 1 }
            let foreign = try fixture.storage(port: proxy.port, staging: "\(fixture.staging)/elsewhere") {
                $0.attempts = 1
            }
            let listing = S3Listing(client: own.client)
            for (storage, name) in [(own, "gave-up"), (own, "dead"), (foreign, "foreign")] {
                let key = try ObjectKey(["left", name])
                let file = try await storage.stage(key)
                try file.append(S3Fixture.bytes(2 * S3Options.smallestPart))
                proxy.set(.cut(afterBytes: S3Options.smallestPart * 3 / 2))
                await #expect(throws: ArchiveError.self) { try await storage.publish(file, as: key) }
                proxy.set(.none)
                // The file of a killed process still exists, but without its lock.
                if name == "dead" { link(file.path, "\(fixture.staging)/kept") }
                file.discard()
                if name == "dead" { rename("\(fixture.staging)/kept", file.path) }
            }
            #expect(try await listing.uploads(below: "left").count == 3)
            #expect(try await own.removeLeftovers(below: try ObjectKey(["other"])) == 0)
            // Two journals and one file.
            #expect(try await own.removeLeftovers(below: try ObjectKey(["left"])) == 3)
            #expect(try await listing.uploads(below: "left").map(\.name) == ["left/foreign"])
            let old = try fixture.storage(port: proxy.port) { $0.foreignUploadAge = .zero }
            // Servers round their times, so an upload may count as recent for a moment.
            try await eventually("uploads of unknown writers are aborted after the time limit") {
                _ = try await old.removeLeftovers(below: try ObjectKey(["left"]))
                return try await listing.uploads(below: "left").isEmpty
            }
        }
    }

    /// Each error contains a remedy, and its code determines the reaction.
    private func refusals(_ server: RealS3) async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let bucket = try await server.makeBucket(engine)
        func refusal(
            key: String? = nil, secret: String? = nil, bucket name: String? = nil, url: String? = nil
        ) async throws -> ArchiveError? {
            let credentials = S3Credentials(
                accessKeyID: key ?? server.user.accessKeyID, secretAccessKey: secret ?? server.user.secretAccessKey)
            let place = try S3Place(url: url ?? server.url, bucket: name ?? bucket, credentials: credentials)
            let storage = S3Storage(
                place, stagingDirectory: "/tmp/unused", engine: engine, options: S3Fixture.impatient)
            return await #expect(throws: ArchiveError.self) { try await storage.store([1], as: try ObjectKey(["a"])) }
        }
        let wrongKey = try await refusal(key: "AKNOBODY")
        #expect(wrongKey?.code == .accessDenied)
        let wrongSecret = try await refusal(secret: "wrong")
        #expect(wrongSecret?.code == .accessDenied)
        #expect(wrongSecret?.description.contains("wrong") == false)
        let noBucket = try await refusal(bucket: "no-such-bucket")
        #expect(noBucket?.code == .misconfigured && noBucket?.description.contains("create the bucket") == true)
        let unreachable = try await refusal(url: "http://127.0.0.1:\(try FreePort.next())")
        #expect(unreachable?.code == .storageUnavailable && unreachable?.isRetryable == true)
        try await server.suspendUser()
        let suspended = try await refusal()
        #expect(suspended?.code == .accessDenied && suspended?.description.contains("UserSuspended") == true)
        try await server.suspendUser(false)
    }

    /// An object with a lock stays listed, and its deletion returns a clear error.
    private func objectLock(_ server: RealS3) async throws {
        try await S3Fixture.with(server, objectLock: true) { fixture in
            let storage = try fixture.storage()
            let key = try ObjectKey(["locked", "snapshot.db"])
            try await fixture.write([1], to: key, in: storage)
            #expect(try await storage.keptUntil(key) == nil)
            let end = (Timestamp.now + .seconds(3600)).wholeSeconds
            var request = S3Request("PUT", "locked/snapshot.db", query: ["retention": ""])
            request.setBody(
                Array("<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>\(end)</RetainUntilDate></Retention>".utf8))
            try await storage.client.send(request)
            #expect(try await storage.keptUntil(key) == end)
            let error = await #expect(throws: ArchiveError.self) { try await storage.delete(key) }
            #expect(error?.code == .locked && error?.isRetryable == false)
            #expect(error?.description.contains("object lock protects it until \(end)") == true)
            #expect(try await storage.list(below: ObjectKey([])).map(\.key) == [key])
            // As a leftover it can be hidden, so that another object gets its key.
            try await storage.clear(key)
            #expect(try await storage.list(below: ObjectKey([])).isEmpty)
            try await fixture.write([2], to: key, in: storage)
            #expect(try await storage.read(key).collect(upTo: 9, of: "") == [2])
            // The lock of the place applies to new objects, and keeps them readable after a deletion.
            var place = try server.place(fixture.bucket)
            place.lock = S3Lock()
            place.lock?.duration = .seconds(3600)
            let locking = S3Storage(place, stagingDirectory: fixture.staging, engine: fixture.engine)
            try await fixture.write([3], to: ObjectKey(["kept"]), in: locking)
            try await storage.client.send(S3Request("DELETE", "kept"))
            #expect(try await storage.read(ObjectKey(["kept"])).collect(upTo: 9, of: "") == [3])
        }
    }
}
