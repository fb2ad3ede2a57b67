import Crypto
import Etcd
import Model

/// What a restore replaces, and how its writes are recognized later.
///
/// It is stored before the first write, and again with the revisions after the last one. The format is protobuf,
/// followed by its SHA-256.
package struct UndoRecord: Sendable, Equatable {
    /// One planned write.
    struct Item: Sendable, Equatable {
        var key: [UInt8] = []
        /// The value before the write; nil if the key was missing.
        var former: [UInt8]?
        var formerLease: Int64 = 0
        var formerVersion: Int64 = 0
        /// The SHA-256 of the written value; empty for a deletion.
        var digest: [UInt8] = []
        /// The revision of the write; 0 if it is not known whether it happened.
        var revision: Int64 = 0
    }

    /// The revision of the cluster before the first write.
    package private(set) var revision: Int64 = 0
    package private(set) var clusterID: String = ""
    /// The prefix of Kubernetes' objects; empty for the usual ones.
    private(set) var registry: String = ""
    private(set) var items: [Item] = []

    /// Creates the record of writes that have not begun.
    package init(of writes: [KeyWritePlan.Write], at revision: Int64, clusterID: String, registry: String?) {
        (self.revision, self.clusterID, self.registry) = (revision, clusterID, registry ?? "")
        items = writes.map { write in
            Item(
                key: write.entry.key.bytes, former: write.present?.value, formerLease: write.present?.lease ?? 0,
                formerVersion: write.present?.version ?? 0, digest: write.value.map(SHA256.hash) ?? [])
        }
    }

    /// Takes a second write of a key, which directly followed the first one.
    package mutating func amend(by writes: [(write: KeyWritePlan.Write, revision: Int64)]) {
        guard !writes.isEmpty else { return }
        let positions = Dictionary(items.indices.map { (items[$0].key, $0) }) { first, _ in first }
        for (write, revision) in writes {
            guard let index = positions[write.entry.key.bytes], items[index].revision == write.present?.modRevision
            else { continue }
            (items[index].digest, items[index].revision) = (write.value.map(SHA256.hash) ?? [], revision)
            items[index].formerVersion += 1
        }
    }

    /// Takes the result of each write, and forgets those that did not happen.
    package mutating func finish(_ results: [(outcome: KeyRestoreEntry.Outcome, revision: Int64)]) {
        items = zip(items, results).compactMap { item, result in
            var item = item
            item.revision = result.revision
            return [.written, .unknown].contains(result.outcome) ? item : nil
        }
    }

    /// The stored bytes.
    package var bytes: [UInt8] {
        // A buffer that grows is copied, and former values can be large.
        let size: Int = items.reduce(registry.utf8.count + 128) { $0 + $1.key.count + ($1.former?.count ?? 0) + 96 }
        var writer: ProtobufWriter = ProtobufWriter(capacity: size)
        writer.int64(1, revision)
        writer.string(2, clusterID)
        writer.string(3, registry)
        for item in items {
            writer.message(4) { writer in
                writer.bytes(1, item.key)
                if let former = item.former { writer.bytes(2, former, isRequired: true) }
                writer.int64(3, item.formerLease)
                writer.int64(4, item.formerVersion)
                writer.bytes(5, item.digest)
                writer.int64(6, item.revision)
            }
        }
        SHA256.hash(writer.bytes).withUnsafeBytes { writer.append(raw: $0) }
        return writer.bytes
    }

    /// Reads stored bytes; nil if they are damaged.
    package init?(bytes: [UInt8]) {
        let content: ArraySlice<UInt8> = bytes.dropLast(SHA256.byteCount)
        var hash: SHA256 = SHA256()
        content.withUnsafeBytes { hash.update($0) }
        guard hash.finalize().elementsEqual(bytes.suffix(SHA256.byteCount)),
            (try? content.withUnsafeBytes { try read($0) }) != nil
        else { return nil }
    }

    private mutating func read(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: revision = try reader.int64(field)
            case 2: clusterID = try reader.string(field)
            case 3: registry = try reader.string(field)
            case 4: items.append(try Self.item(try reader.bytes(field)))
            default: try reader.skip(field)
            }
        }
    }

    private static func item(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) -> Item {
        var (item, reader) = (Item(), ProtobufReader(bytes))
        while let field = try reader.next() {
            switch field.number {
            case 1: item.key = try reader.array(field)
            case 2: item.former = try reader.array(field)
            case 3: item.formerLease = try reader.int64(field)
            case 4: item.formerVersion = try reader.int64(field)
            case 5: item.digest = try reader.array(field)
            case 6: item.revision = try reader.int64(field)
            default: try reader.skip(field)
            }
        }
        return item
    }
}
