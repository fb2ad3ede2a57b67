import Model
import Synchronization
import TestSupport
import Testing

@testable import Archive

@Suite(.timeLimit(.minutes(10)))
struct BackupCopierTests {
    private static let objects = ["snapshot.db", "more", "manifest.json"]

    private func withOriginal(_ body: (Setting, MemoryStorage, BackupCopier) async throws -> Void) async throws {
        try await withArchive { setting in
            _ = try await setting.pipeline.run(setting.id, from: origin, pieces(of: setting.snapshot.bytes))
            try writeFile([1, 2, 3], to: "\(setting.home)/more")
            let target = try MemoryStorage()
            try await body(setting, target, BackupCopier(of: orders, from: setting.storage, to: target, writer: "test"))
        }
    }

    @Test(
        "A copy that ends after any object counts only if it is whole, and continues without a deletion",
        arguments: ["owner.json"] + objects)
    func interrupted(after name: String) async throws {
        try await withOriginal { setting, target, copier in
            target.faults.withLock { $0.unanswered = name }
            await #expect(throws: ArchiveError.self) { try await copier.copy("b1") }
            #expect(
                try await CopyInventory(of: orders, in: target).manifests.count == (name == "manifest.json" ? 1 : 0))
            target.faults.withLock { $0.unanswered = nil }
            try await copier.copy("b1")
            #expect(Array(target.operations.dropFirst()) == Self.objects.map { "publish b1/\($0)" })
            for object in Self.objects {
                let bytes = try await target.read(try setting.id.key(of: object)).collect(upTo: .max, of: object)
                #expect(try bytes == readFile("\(setting.home)/\(object)"))
            }
            #expect(target.stagedFiles.isEmpty)
        }
    }

    @Test("Damage in a copy is found, and only a good original replaces it")
    func damaged() async throws {
        try await withOriginal { setting, target, copier in
            let (key, path) = (try setting.id.key(of: "snapshot.db"), "\(setting.home)/snapshot.db")
            let archive = BackupArchive(storage: target)
            try await copier.copy("b1")
            target.plant([0], at: key)
            #expect(try await CopyInventory(of: orders, in: target).damaged["b1"]?.contains("has 1 bytes") == true)
            target.plant(setting.snapshot.bytes.reversed(), at: key)
            let found = await #expect(throws: ArchiveError.self) { try await archive.verifyStoredBytes(of: setting.id) }
            #expect(found?.code == .contradiction && found?.subject == target.address(of: key))

            try writeFile([9], to: path)
            let refused = await #expect(throws: ArchiveError.self) { try await copier.copy("b1") }
            #expect(refused?.subject == path && !target.operations.contains { $0.hasPrefix("delete") })
            try writeFile(setting.snapshot.bytes, to: path)
            try await copier.copy("b1")
            try await archive.verifyStoredBytes(of: setting.id)

            try await target.delete(try setting.id.key(of: "more"))
            #expect(try await copier.omission(in: "b1")?.hasSuffix("b1/more is missing") == true)
        }
    }

    @Test("The first storage under another name is no copy")
    func samePlace() async throws {
        try await withOriginal { setting, _, copier in
            try await copier.copy("b1")
            try await copier.requireTwoPlaces()
            let alias = BackupCopier(
                of: orders, from: setting.storage, to: try DirectoryStorage(path: setting.root + "/."), writer: "test")
            let error = await #expect(throws: ArchiveError.self) { try await alias.requireTwoPlaces() }
            #expect(error?.code == .misconfigured)
        }
    }

    @Test("A former first storage can be a copy, also if both were claimed in the same second")
    func formerFirst() async throws {
        try await withOriginal { setting, target, _ in
            let first = try DirectoryStorage(path: setting.root + "/first")
            try await BackupClaim.take("7", of: orders, in: target, writer: "test")
            try await BackupClaim.take("7", of: orders, in: first, writer: "test")
            let copier = BackupCopier(of: orders, from: first, to: target, writer: "test")
            await #expect(throws: Never.self) { try await copier.requireTwoPlaces() }
        }
    }

    @Test("A storage that hangs is passed over, and all errors are reported")
    func fallback() async throws {
        var (cluster, copy) = (EtcdCluster(), BackupCopy())
        copy.name = "far"
        cluster.spec.backup = BackupPolicy()
        cluster.spec.backup?.copies = [copy]
        let fallback = CopyFallback(of: cluster) { copy in
            if copy == nil { try await Task.sleep(for: .seconds(3600)) }
            return try MemoryStorage()
        }
        var tried: [String] = []
        let error = await #expect(throws: CopyFallback.Failure.self) {
            try await fallback.read { copy in
                tried.append(copy?.name ?? "first")
                throw ArchiveError(.notFound, copy?.name ?? "first", "empty", remedy: "fill it")
            }
        }
        #expect(tried == ["far", "first"])
        #expect(error?.description == "first: empty; fill it. (The copy far fails too: far: empty; fill it.)")
    }
}
