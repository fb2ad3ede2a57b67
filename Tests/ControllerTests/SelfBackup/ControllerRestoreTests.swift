import Archive
import Crypto
import Model
import Plans
import Store
import System
import Telemetry
import TestSupport
import Testing
import Transport

@testable import Controller

/// Both sides of the fence, with a real store and a directory as the storage.
@Suite(.timeLimit(.minutes(5)))
struct ControllerRestoreTests {
    private let directory: TemporaryDirectory
    private var storage: any BackupStorage
    private let keys: BackupKeyring
    private let authority: CertificateAuthority

    init() throws {
        directory = try TemporaryDirectory("fence")
        for name in ["site", "api"] { try File.makeDirectory(directory.file(name)) }
        storage = try DirectoryStorage(path: directory.file("site"))
        keys = try BackupKeyring(
            entries: ["k": Array(repeating: 1, count: 32), "current": Array("k".utf8)], source: "keys")
        authority = try CertificateAuthority(commonName: "fence", lifetime: .seconds(3600))
    }

    /// Makes one backup as a controller of this generation, and returns its watch.
    @discardableResult
    private func backUp(generation: Int64 = 0, interval: Duration = .milliseconds(1)) async throws -> SuccessorWatch {
        let store = try await RecordStore.open(StoreOptions(directory: directory.path))
        let watch = SuccessorWatch(
            storage: SelfBackupStorage(secret: try await SelfBackupStorage.secret(of: store, authority)) { storage },
            interval: interval, data: directory.path, term: { generation * ControllerSignals.termsPerGeneration },
            logger: .silent, halt: { try? writeTextFile(directory.file("halted"), "") })
        try await SelfBackupKeeper(
            store: store, successors: watch, location: "site", interval: interval,
            retention: RetentionPolicy(keepLast: 9, periods: [:]), readKeys: { keys }, describe: { SelfBackupHeader() }
        ).backUp(at: .now)
        await store.close()
        return watch
    }

    /// Restores the oldest backup, and returns the new generation.
    private func restore(isReadOnly: Bool = false, meanwhile: (Duration) async throws -> Void = { _ in }) async throws
        -> Int64
    {
        let engine = HTTPEngine(name: "restore")
        defer { engine.shutdown() }
        let draft = directory.file(uniqueName())
        try File.makeDirectory(draft)
        let oldest = try await SelfBackupArchive(in: storage).names().last?.name
        let unpacked = try await UnpackedController(oldest, from: storage, keys: keys, into: draft)
        let term = try await unpacked.replaceFormer(authority, isReadOnly: isReadOnly, engine, willWait: meanwhile)
        return term / ControllerSignals.termsPerGeneration
    }

    @Test("Each change of a token, a role, a binding or a Secret makes a backup of the controller due")
    func rights() async throws {
        let watch = try await backUp()
        let store = try await RecordStore.open(StoreOptions(directory: directory.path))
        let keeper = SelfBackupKeeper(
            store: store, successors: watch, location: "site", interval: .seconds(900),
            retention: RetentionPolicy(keepLast: 9, periods: [:]), readKeys: { keys }, describe: { SelfBackupHeader() })
        func follow<Object: Resource>(_ new: Object, _ change: (inout Object) -> Void) async throws {
            var record = new
            record.metadata = ObjectMeta(name: "a", namespace: Object.kind.isNamespaced ? "default" : "")
            record = try await store.create(record)
            let created = try await keeper.outline()
            #expect(try await keeper.outline() == created)
            change(&record)
            record = try await store.update(record)
            let changed = try await keeper.outline()
            try await store.delete(record)
            #expect(Set([created, changed, try await keeper.outline()]).count == 3, "\(Object.kind.name)")
        }
        var token = AccessToken()
        token.spec.user = "bob"
        token.spec.digest = String(repeating: "0", count: 64)
        var binding = RoleBinding()
        binding.spec.role = "admin"
        try await follow(token) { $0.spec.revoked = true }
        try await follow(Role()) { $0.metadata.labels = ["a": "b"] }
        try await follow(binding) { $0.spec.role = "viewer" }
        try await follow(Secret()) { $0.data = ["password": "bmV3"] }
        await store.close()
    }

    @Test("A silent controller is replaced; when it returns, it stops and never starts again")
    func replaced() async throws {
        let former = try await backUp()
        try SuccessorWatch.requireNone(in: directory.path)
        #expect(try await restore() == 1)
        await #expect(throws: TerminalError.self) { try await former.check() }
        #expect(File.size(directory.file("halted")) != nil)
        #expect(throws: TerminalError.self) { try SuccessorWatch.requireNone(in: directory.path) }
    }

    @Test("The present controller gets its time to answer, also if an older backup is restored, and then keeps running")
    func answered() async throws {
        try await backUp()
        let present = try await backUp(generation: 1, interval: .seconds(15))
        let error = await #expect(throws: TerminalError.self) {
            try await restore { limit in
                #expect(limit == .seconds(32))
                try await present.check()
            }
        }
        #expect(error?.description.contains("still runs") == true)
        try await present.check()
    }

    @Test(
        "In a bucket, a restore rings the bell, at which a controller answers or stops",
        .enabled(if: RealMinIO.isInstalled, "put micromamba on the PATH and run scripts/fetch-companions"))
    func bell() async throws {
        try await RealMinIO.with { minio in
            var site = self
            site.storage = S3Storage(
                try await minio.place(minio.makeBucket()), stagingDirectory: directory.file("s3"), engine: minio.engine)
            let watch = try await site.backUp(interval: .seconds(2))
            var running = Task { await watch.run() }
            defer { running.cancel() }
            let error = await #expect(throws: TerminalError.self) { try await site.restore() }
            #expect(error?.description.contains("still runs") == true)
            running.cancel()
            await running.value
            #expect(try await site.restore() == 1)
            running = Task { await watch.run() }
            try await eventually("the controller stops", timeout: .seconds(60)) {
                File.size(directory.file("halted")) != nil
            }
        }
    }

    @Test("Of two restores at the same time, one fails")
    func rivals() async throws {
        try await backUp()
        let error = await #expect(throws: TerminalError.self) { try await restore { _ in _ = try await restore() } }
        #expect(error?.description.contains("another restore") == true)
    }

    @Test("Without signals, later backups show the generation, but only those that the key proves")
    func lostSignals() async throws {
        try await backUp()
        try await backUp(generation: 2)
        try File.removeTree(directory.file("site/_controller/signals"))
        let newest = try #require(await SelfBackupArchive(in: storage).names().first).name
        let path = directory.file("site/_controller/backups/\(newest).zst.sealed")
        try File.replace(path.replacing("-g2-", with: "-g9-"), with: try File.read(path) ?? [])
        #expect(try await restore(isReadOnly: true) == 3)
        #expect(directoryEntries(directory.file("site/_controller/signals")).isEmpty)
    }

    @Test("The store gets the status and the annotations of a held record")
    func held() async throws {
        try await ControllerParts.run { parts in
            var migration = EtcdMigration()
            migration.metadata = ObjectMeta(name: "move")
            migration.metadata.annotations[SealingRequest.key] = "x"
            migration.spec.sourceRef.name = "orders"
            migration.spec.destinationRef.name = "next"
            try await parts.store.create(migration)
            try await HeldRecords(in: parts.store).hold()
            let held = try await parts.store.get(EtcdMigration.self, named: "move", in: "default")
            #expect(Array(held.metadata.annotations.keys) == [ObjectMeta.heldKey])
            #expect(held.status.conditions[.ready]?.reason == "Held")
        }
    }

    @Test("Former records are moved only on request, and an interrupted restore starts no controller")
    func interrupted() throws {
        try writeTextFile(directory.file("store.db"), "former")
        #expect(throws: TerminalError.self) { try RestoredDirectory(directory.path, replacing: false) }
        let target = try RestoredDirectory(directory.path, replacing: true)
        try File.makeDirectory(target.draft)
        #expect(throws: SystemError.self) { try target.install(at: .now) }
        #expect(throws: TerminalError.self) { try RestoredDirectory.requireComplete(directory.path) }
        for name in ["keys", "api", "store.db"] { try writeTextFile("\(target.draft)/\(name)", "restored") }
        _ = try target.install(at: .now)
        try RestoredDirectory.requireComplete(directory.path)
        let aside = try #require(directoryEntries(directory.path).first { $0.hasPrefix("before-restore-") })
        #expect(readTextFile(directory.file("\(aside)/store.db")) == "former")
        #expect(readTextFile(directory.file("store.db")) == "restored")
    }
}
