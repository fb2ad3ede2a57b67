import Crypto
import Etcd
import Model
import TestSupport

@testable import Archive

/// A storage with the objects of `orders`, which a test can change without the key; each backup has revision 33.
struct Vault {
    static let keys = keyring("k1", secret: "own")

    let storage: MemoryStorage
    let scratch: String

    init(scratch: String) throws {
        storage = try MemoryStorage()
        self.scratch = scratch
    }

    static func keyring(_ name: String, secret: String) -> BackupKeyring? {
        SealingKey(id: name, bytes: SHA256.hash(secret)).map { BackupKeyring($0, source: "test") }
    }

    static func form(isEncrypted: Bool) throws -> StoredForm {
        StoredForm(compression: .zstd, key: isEncrypted ? try keys?.current() : nil)
    }

    var archive: BackupArchive { BackupArchive(storage: storage, scratch: scratch, keys: Self.keys) }

    func id(_ name: String) -> BackupID { BackupID(cluster: orders, name: name) }

    func listing(allowsUnencrypted: Bool = false) async throws -> BackupListing {
        let trust = StorageTrust(keys: Self.keys, allowsUnencrypted: allowsUnencrypted)
        return try await BackupArchive(storage: storage, trust: trust).backups(of: orders)
    }

    @discardableResult
    func backUp(_ name: String, isEncrypted: Bool = true) async throws -> BackupManifest {
        var source = origin
        source.marks = try await archive.precedents(of: orders).marks
        // Two backups must not end in the same millisecond.
        try await Task.sleep(for: .milliseconds(2))
        let form = try Self.form(isEncrypted: isEncrypted)
        return try await BackupPipeline(storage: storage, writer: "test", form: form, scratch: scratch)
            .run(id(name), from: source, pieces(of: try await SnapshotFixture.shared.snapshot().bytes))
    }

    /// Stores an encrypted backup as earlier releases have: without an authentication, and without its announcement.
    func backUpAsReleased(_ name: String) async throws {
        var manifest = try await backUp(name, isEncrypted: false)
        let plain = try id(name).key(of: manifest.stored.name)
        let sealed = try await ObjectSealer(keys: Self.keys).seal(plain, in: storage, to: storage)
        try await storage.delete(plain)
        manifest.stored.name = sealed.key.components.last ?? ""
        manifest.stored.size = sealed.size
        manifest.stored.sha256 = sealed.sha256
        manifest.stored.encryption = BackupManifest.Encryption(keyID: sealed.keyID)
        storage.plant(manifest.bytes, at: try id(name).key(of: BackupID.manifestName))
    }

    @discardableResult
    func record(_ after: Int64, _ through: Int64, isEncrypted: Bool = true) async throws -> ObjectKey {
        let sample = SampleSegment(of: orders, after: after, through: through)
        let form = try Self.form(isEncrypted: isEncrypted)
        let key = try orders.key().appending(ChangeLog.place).appending(sample.name.description + form.suffix)
        try await FormWriter.store(sample.bytes, as: key, in: storage, form: form)
        return key
    }

    func edit(_ name: String, _ change: (inout Value) throws -> Void) async throws {
        let key = try id(name).key(of: BackupID.manifestName)
        var document = try Value(json: try await storage.read(key).collect(upTo: 1 << 20, of: name))
        try change(&document)
        storage.plant(document.jsonBytes, at: key)
    }

    func seal(allowsUnencrypted: Bool = false, meanwhile: @escaping @Sendable () -> Void = {}) async throws
        -> SealingTally
    {
        guard let keys = Self.keys else { return SealingTally() }
        let objects = ClusterObjects(
            in: storage, namespace: orders.namespace, name: orders.name, owners: [orders.incarnation: clusterID])
        var sealer = StorageSealer(objects, keys: keys)
        sealer.scratch = scratch
        sealer.trust.allowsUnencrypted = allowsUnencrypted
        sealer.willSeal = { _, _ in meanwhile() }
        return try await sealer.run()
    }
}

extension Value {
    /// Replaces the value at a path of members; nil removes it.
    mutating func replace(_ path: ArraySlice<String>, with value: Value?) {
        guard let first = path.first else { return self = value ?? .null }
        guard path.count > 1 else { return self[first] = value }
        var inner = self[first] ?? [:]
        inner.replace(path.dropFirst(), with: value)
        self[first] = inner
    }
}
