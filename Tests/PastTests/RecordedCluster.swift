import Crypto
import Etcd
import Model
import System
import TestSupport
import Testing
import Transport

@testable import Archive
@testable import Past

/// A member whose backups and log a test writes by hand, with a clock that advances one second for each revision.
struct RecordedCluster: Sendable {
    static let id: ClusterIncarnation = ClusterIncarnation(namespace: "default", name: "orders", incarnation: "one")

    let client: EtcdClient
    let directory: String
    let form: StoredForm
    private let opened: PastPlace

    /// Each request has a place of its own, which keeps the segments that it reads.
    var place: PastPlace { PastPlace(Self.id, in: opened.storage, trust: opened.trust) }

    /// The directory of the incarnation.
    var stored: String { "\(directory)/backups/default/orders/one" }

    /// When a revision was received.
    static func time(of revision: Int64) -> Timestamp { Timestamp(secondsSinceEpoch: 1_700_000_000 + revision) }

    static func run(isSealed: Bool, _ body: @Sendable (RecordedCluster) async throws -> Void) async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let key = isSealed ? SealingKey(id: "k1", bytes: [UInt8](repeating: 7, count: 32)) : nil
            let storage = try DirectoryStorage(path: "\(etcd.scratchDirectory)/backups")
            try await body(
                RecordedCluster(
                    client: EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0])),
                    directory: etcd.scratchDirectory, form: StoredForm(compression: isSealed ? .zstd : .none, key: key),
                    opened: PastPlace(id, in: storage, keys: key.map { BackupKeyring($0, source: "test") })))
        }
    }

    /// The same member with another storage.
    func storing(in directory: String, form: StoredForm) throws -> RecordedCluster {
        try File.makeDirectory(directory)
        let storage = try DirectoryStorage(path: "\(directory)/backups")
        return RecordedCluster(
            client: client, directory: directory, form: form, opened: PastPlace(Self.id, in: storage, keys: nil))
    }

    /// A new reader; a small window makes it need several passes.
    func reader(window: Int = 1 << 20) -> PastReader {
        var limits = PastReader.Limits()
        (limits.window, limits.history) = (window, .seconds(600))
        return PastReader(scratch: PastReader.Scratch(in: "\(directory)/scratch"), limits: limits)
    }

    /// Makes a backup and returns its revision.
    @discardableResult
    func backUp(as name: String, _ edit: (inout BackupManifest) -> Void = { _ in }) async throws -> Int64 {
        let status = try await client.status()
        var origin = BackupPipeline.Origin(
            clusterID: status.header.clusterID, memberName: "m0", memberID: status.header.memberID,
            endpoint: client.endpoint.url, etcdVersion: status.version)
        origin.marks = try await BackupArchive(storage: place.storage, trust: place.trust).precedents(of: Self.id).marks
        var manifest = try await BackupPipeline(storage: place.storage, writer: "test", form: form, scratch: directory)
            .run(BackupID(cluster: Self.id, name: name), from: origin, try await client.snapshot())
        let time = Self.time(of: manifest.content.revision)
        (manifest.started, manifest.finished) = (time, time)
        edit(&manifest)
        if let key = form.key, let stated = manifest.authentication { try stated.sign(&manifest, with: key) }
        try writeTextFile("\(stored)/\(name)/manifest.json", manifest.encoded.json)
        return manifest.content.revision
    }

    /// Stores the revisions after one, up to another, as one segment.
    func record(
        after: Int64, through: Int64, at time: @escaping @Sendable (Int64) -> Timestamp = { Self.time(of: $0) }
    ) async throws {
        let log = ChangeLog(of: Self.id, in: place.storage, form: form, keys: place.trust.keys)
        let marks = try await MarkPrints(beside: log)
        let segment = try await EtcdEndpoints(client).withWatchStream { stream in
            var writer = LogSegmentWriter(of: Self.id, clusterID: 1, after: after, stamp: nil, marks: marks)
            let watch = stream.watch(.all, from: after + 1)
            var seen = after
            while seen < through {
                try await watch.next().forEachEvent { (event) throws(ArchiveError) in
                    seen = event.keyValue.modRevision
                    if seen <= through { try writer.add(event, at: time(seen)) }
                }
            }
            return writer.finished(at: time(through))
        }
        try await log.store(segment.name, segment.bytes)
    }

    /// Writes a key and returns the revision.
    @discardableResult
    func put(_ key: String, _ value: String) async throws -> Int64 { try await client.put(key, value).header.revision }

    /// A query for one key, or for a prefix.
    static func query(_ key: String, limit: Int = 0) -> KeyQuery {
        var query = KeyQuery()
        (query.prefix, query.limit, query.findsDeleted) = (Array(key.utf8), limit, limit > 0)
        return query
    }
}

extension PastPlace {
    init(_ cluster: ClusterIncarnation, in storage: any BackupStorage, keys: BackupKeyring?) {
        self.init(cluster, in: storage, trust: StorageTrust(keys: keys))
    }

    var storage: any BackupStorage { reader.storage }
    var trust: StorageTrust { reader.catalog.trust }
}

/// Expects a refusal with some words in its message.
func expectRefusal(
    _ words: String, sourceLocation: SourceLocation = #_sourceLocation, _ body: () async throws -> some Any
) async {
    do {
        _ = try await body()
        Issue.record("there is an answer instead of \"\(words)\"", sourceLocation: sourceLocation)
    } catch {
        let message = (error as? KeyReadingError)?.message ?? "\(error)"
        #expect(message.contains(words), sourceLocation: sourceLocation)
    }
}
