import Model

internal import Crypto
internal import Etcd
internal import Model

/// The progress of a replication of a v2 store, stored in one key at the destination.
///
/// Every transaction has the condition that no other process changed this key. A delayed request of an earlier process
/// is therefore never applied, and two processes cannot write at the same time.
struct EtcdV2Checkpoint: Sendable, Hashable {
    var sourceID: ClusterID
    /// The index of the source up to which all changes are written; 0 before the first walk is complete.
    var index: UInt64 = 0
    /// The revision of the destination before the replication.
    ///
    /// Keys with a later change belong to the replication.
    var base: Int64
    /// The original conflict policy.
    var policy: ConflictPolicy
    /// The `EtcdV2Mapping.digest` of the original mapping.
    var mapping: String
    /// A random ID, different for every process.
    var session: String = Hex.encode(RandomBytes.make(count: 8))

    static func key(_ name: String) -> [UInt8] { CopyState.reserved + [UInt8]("\(name)/v2-checkpoint".utf8) }

    /// The value of the key, as readable JSON.
    var encoded: [UInt8] {
        Value.object([
            "source": .string(sourceID.text), "index": .integer(Int64(clamping: index)),
            "base": .integer(base), "policy": .string(policy.rawValue), "mapping": .string(mapping),
            "session": .string(session),
        ]).jsonBytes
    }
}

extension EtcdV2Checkpoint {
    /// Reads the value of the key; nil if it is not a checkpoint.
    init?(decoding bytes: [UInt8]) {
        guard let value = try? Value(json: bytes), let source = value["source"]?.string,
            let sourceID = ClusterID(text: source), let index = value["index"]?.integer,
            let base = value["base"]?.integer, let session = value["session"]?.string,
            let policy = value["policy"]?.string.flatMap(ConflictPolicy.init), let mapping = value["mapping"]?.string
        else { return nil }
        self.init(
            sourceID: sourceID, index: UInt64(clamping: index), base: base, policy: policy, mapping: mapping,
            session: session)
    }
}

/// The list of the hidden nodes that were found, stored in a separate key at the destination.
///
/// A walk over the tree does not show hidden nodes. Without the list, the next walk would treat their keys as deleted.
enum EtcdV2HiddenList {
    /// The maximum number of nodes, which still fits into a transaction and is more than usual stores have.
    static let mostNodes = 10_000

    static func key(_ name: String) -> [UInt8] { CopyState.reserved + [UInt8]("\(name)/v2-hidden".utf8) }

    /// The value of the key: a JSON list of paths.
    static func encode(_ paths: Set<EtcdV2Path>) -> [UInt8] {
        Value.array(paths.map(\.description).sorted().map { .string($0) }).jsonBytes
    }

    /// Reads the value of the key.
    static func decode(_ bytes: [UInt8]) -> Set<EtcdV2Path> {
        let list = (try? Value(json: bytes))?.array ?? []
        return Set(list.compactMap(\.string).map { EtcdV2Path($0) })
    }
}
