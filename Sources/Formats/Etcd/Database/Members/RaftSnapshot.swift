import Model
import System

/// The members in a file `TERM-INDEX.snap`, from which etcd starts before it applies its write-ahead log.
package struct RaftSnapshot: Sendable {
    /// The raft index of its last entry.
    private(set) var index: UInt64 = 0
    package private(set) var members: [EtcdMember] = []

    /// The size in bytes up to which the v2 store is read; a larger one has the keys of clients.
    private static let largestStore: Int = 4 << 20

    /// Reads the newest whole file of a directory; nil if there is none.
    package init?(newestIn directory: String) {
        let names: [String] = ((try? File.entries(of: directory)) ?? []).filter { $0.hasSuffix(".snap") }
        for name in names.sorted(by: >) {
            // etcd also passes a damaged file by.
            guard let bytes = try? WriteAheadLog.content(of: "\(directory)/\(name)"),
                let found = bytes.withUnsafeBytes({ try? RaftSnapshot(file: $0) }), !found.members.isEmpty
            else { continue }
            self = found
            return
        }
        return nil
    }

    /// The path of the database from which etcd starts, among the raft snapshots of a directory.
    ///
    /// A member stores the database that its leader has sent as `INDEX.snap.db`, and renames it only after it has written
    /// the raft snapshot with that index (`recoverSnapshotBackend`).
    package static func database(in directory: String) -> String {
        let names: [String] = (try? File.entries(of: directory)) ?? []
        let received: String? = names.filter { $0.hasSuffix(".snap") }.max()?.split(separator: "-").last.map {
            $0 + ".db"
        }
        return "\(directory)/\(names.first { $0 == received } ?? "db")"
    }

    /// Reads a `snappb.Snapshot`; with a wrong checksum, it has no members.
    private init(file: UnsafeRawBufferPointer) throws(ProtobufError) {
        var checksum: UInt64 = 0
        var reader: ProtobufReader = ProtobufReader(file)
        while let field = try reader.next() {
            switch field.number {
            case 1: checksum = try reader.uint64(field)
            case 2:
                let content: UnsafeRawBufferPointer = try reader.bytes(field)
                var sum: CRC32C = CRC32C()
                sum.update(content)
                if UInt64(sum.value) == checksum { try read(content) }
            default: try reader.skip(field)
            }
        }
    }

    /// Reads a `raftpb.Snapshot`.
    private mutating func read(_ content: UnsafeRawBufferPointer) throws(ProtobufError) {
        var described: [EtcdMember] = []
        var configuration: RaftConfiguration = RaftConfiguration()
        var reader: ProtobufReader = ProtobufReader(content)
        while let field = try reader.next() {
            switch field.number {
            case 1: described = Self.members(inStore: try reader.bytes(field))
            case 2:
                var metadata: ProtobufReader = ProtobufReader(try reader.bytes(field))
                while let field = try metadata.next() {
                    switch field.number {
                    case 1: configuration = try metadata.message(RaftConfiguration.self, field)
                    case 2: index = try metadata.uint64(field)
                    default: try metadata.skip(field)
                    }
                }
            default: try reader.skip(field)
            }
        }
        members = configuration.members(describedBy: described)
    }

    /// The v2 store has two JSON documents for each member, below `/0/members/ID`.
    private static func members(inStore bytes: UnsafeRawBufferPointer) -> [EtcdMember] {
        guard bytes.count <= largestStore, let store = try? Value(json: Array(bytes)),
            case .object(let nodes)? = store[path: "Root", "Children", "0", "Children", "members", "Children"]
        else { return [] }
        return nodes.compactMap { (name: String, node: Value) -> EtcdMember? in
            guard let id = MemberID(text: name) else { return nil }
            let parts: [EtcdMember] = ["attributes", "raftAttributes"].compactMap { part in
                node[path: "Children", part, "Value"]?.string.flatMap { EtcdMember(id: id, json: Array($0.utf8)) }
            }
            return EtcdMember(id: id).completed(by: parts)
        }
    }
}
