import Glibc
package import Model
import System

/// Turns a database into the data of one member of a new cluster; every restore and every recovery uses it.
///
/// The member starts at term 1, with one committed entry for each member. The files have the layout that `etcdutl
/// snapshot restore` writes (`v3_snapshot.go`). etcd 3.4 and 3.5 read the members from the raft snapshot, later versions
/// from the database; each ignores what only the others need. A compaction that was under way stays scheduled, and etcd
/// finishes it at its start.
package struct MemberDataWriter {
    private let cluster: RestoredCluster
    private let member: MemberID
    /// The revision of the data, and the one at which the member starts, with all history compacted; nil keeps both.
    package var raise: (from: Int64, to: Int64)?
    /// The version that will run the member; nil if it is unknown.
    package var etcdVersion: EtcdVersion?
    /// Committed entries that etcd applies at its start: requests, and then the addition of a member.
    var sequel: (requests: [[UInt8]], added: EtcdMember)?

    /// The size to which etcd extends each file of its log.
    private static let logSize: Int = 64_000_000

    /// Describes the member with this ID.
    package init(of member: MemberID, in cluster: RestoredCluster) {
        self.cluster = cluster
        self.member = member
    }

    private var index: UInt64 { UInt64(cluster.members.count) }

    /// Changes `snap/db` in a member's directory, and adds the raft snapshot and `wal`; nothing is flushed.
    ///
    /// The time does not depend on the number of keys. All members of a cluster get the same database. After an error,
    /// the directory is unusable.
    ///
    /// - Throws: `DatabaseError`.
    package func write(into directory: String) throws(DatabaseError) {
        func name(_ first: UInt64, _ second: UInt64) -> String {
            [first, second].map { String((String(repeating: "0", count: 16) + String($0, radix: 16)).suffix(16)) }
                .joined(separator: "-")
        }
        let file: DatabaseFile = try DatabaseFile(path: "\(directory)/snap/db")
        let former: SystemContent = try SystemContent(of: file)
        let content: SystemContent = self.content(replacing: former)
        if content != former || file.trailer != nil { try content.write(into: file.path) }
        do throws(SystemError) {
            try File.makeDirectory("\(directory)/wal")
            try writeLog(to: "\(directory)/wal/\(name(0, 0)).wal")
            try File.append(snapshot, to: "\(directory)/snap/\(name(1, index)).snap")
        } catch {
            throw .unreadable(path: error.path, doing: "writing the file", errno: error.code)
        }
    }

    /// Replaces the members and the raft position, and removes the alarms of the former members.
    private func content(replacing former: SystemContent) -> SystemContent {
        var content: SystemContent = former
        func put(_ key: String, _ number: UInt64) {
            content.buckets["meta", default: [:]][Array(key.utf8)] = withUnsafeBytes(of: number.bigEndian, Array.init)
        }
        put("consistent_index", index)
        // etcd 3.4 stores no term. Without one, etcd 3.6 cannot detect the version of its storage.
        let storesTerm: Bool = etcdVersion.map { ($0.major, $0.minor) >= (3, 5) } ?? false
        if storesTerm || former.buckets["meta"]?[Array("term".utf8)] != nil { put("term", 1) }
        content.replaceMembers(with: cluster.members)
        // A request that an alarm has refused must be refused again.
        if sequel == nil { content.buckets["alarm"] = [:] }
        if let raise { content.raise(from: raise.from, to: raise.to) }
        return content
    }

    private func writeLog(to path: String) throws(SystemError) {
        let descriptor: Int32 = try File.open(path, O_WRONLY | O_CREAT | O_EXCL)
        defer { close(descriptor) }
        var sum: CRC32C = CRC32C()
        var size: Int = 0
        func add(_ type: UInt64, _ numbers: [UInt64], followedBy content: [UInt8] = []) throws(SystemError) {
            var message: ProtobufWriter = ProtobufWriter()
            for (place, number) in numbers.enumerated() { message.uint64(place + 1, number, isRequired: true) }
            message.bytes(numbers.count + 1, content)
            let frame: [UInt8] = LogRecord.frame(type, message.bytes, &sum)
            try File.write(frame, to: descriptor, path)
            size += frame.count
        }
        try add(LogRecord.start, [])
        try add(LogRecord.metadata, [member.rawValue, cluster.id.rawValue])
        try add(LogRecord.snapshot, [0, 0])
        for (place, added) in cluster.members.enumerated() {
            // Type, term and index.
            try add(LogRecord.entry, [1, 1, UInt64(place + 1)], followedBy: addition(of: added))
        }
        // Term, vote and committed index.
        try add(LogRecord.state, [1, cluster.members.first?.id.rawValue ?? 0, index])
        try add(LogRecord.snapshot, [index, 1], followedBy: voters)
        if let sequel {
            for (place, request) in zip((index + 1)..., sequel.requests) {
                try add(LogRecord.entry, [0, 1, place], followedBy: request)
            }
            let last: UInt64 = index + UInt64(sequel.requests.count) + 1
            try add(LogRecord.entry, [1, 1, last], followedBy: addition(of: sequel.added))
            try add(LogRecord.state, [1, member.rawValue, last])
        }
        guard ftruncate(descriptor, off_t(max(Self.logSize, size))) == 0 else { throw .failed("truncate", path) }
    }

    /// `raftpb.ConfChange` of the type AddNode.
    private func addition(of added: EtcdMember) -> [UInt8] {
        var change: ProtobufWriter = ProtobufWriter()
        change.uint64(1, 0, isRequired: true)
        change.uint64(2, 0, isRequired: true)
        change.uint64(3, added.id.rawValue)
        change.bytes(4, added.voterJSON)
        return change.bytes
    }

    /// `raftpb.ConfState`.
    private var voters: [UInt8] {
        var state = ProtobufWriter()
        for member in cluster.members { state.uint64(1, member.id.rawValue) }
        state.uint64(5, 0, isRequired: true)
        return state.bytes
    }

    private var snapshot: [UInt8] {
        var raft = ProtobufWriter()  // `raftpb.Snapshot`
        raft.bytes(1, store.jsonBytes)
        raft.message(2) { metadata in
            metadata.bytes(1, voters)
            metadata.uint64(2, index)
            metadata.uint64(3, 1)
        }
        var sum = CRC32C()
        raft.bytes.withUnsafeBytes { sum.update($0) }
        var file = ProtobufWriter()  // `snappb.Snapshot`
        file.uint64(1, UInt64(sum.value), isRequired: true)
        file.bytes(2, raft.bytes)
        return file.bytes
    }

    /// The v2 store, which contains only the members.
    private var store: Value {
        func node(_ path: String, value: Value? = nil, _ children: [Value] = []) -> Value {
            var named = Value.Members()
            for child in children {
                named.append(String(child["Path"]?.string?.split(separator: "/").last ?? ""), child)
            }
            return [
                "Path": .string(path), "CreatedIndex": 0, "ModifiedIndex": 0, "ExpireTime": "0001-01-01T00:00:00Z",
                "Value": .string(value?.json ?? ""), "Children": value == nil ? .object(named) : .null,
            ]
        }
        let members = cluster.members.map { member in
            let path = "/0/members/\(member.id)"
            return node(
                path,
                [
                    node("\(path)/attributes", value: ["name": .string(member.name)]),
                    node("\(path)/raftAttributes", value: ["peerURLs": .array(member.peerURLs.map(Value.string))]),
                ])
        }
        let root = node("/", [node("/0", [node("/0/members", members)]), node("/1")])
        return ["Root": root, "CurrentIndex": 0, "CurrentVersion": 2]
    }
}
