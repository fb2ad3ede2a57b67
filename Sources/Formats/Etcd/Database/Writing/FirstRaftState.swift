import Glibc
package import Model
import System

/// The raft state with which a restored member starts: term 1, and one committed entry for each member.
///
/// The files have the layout that `etcdutl snapshot restore` writes (`v3_snapshot.go`). etcd 3.4 and 3.5 read the
/// members from the raft snapshot, later versions from the database; each ignores what only the others need.
package struct FirstRaftState {
    private let cluster: RestoredCluster
    private let member: MemberID
    /// Committed entries that etcd applies at its start: requests, and then the addition of a member.
    var sequel: (requests: [[UInt8]], added: EtcdMember)?

    /// The size to which etcd extends each file of its log.
    private static let logSize: off_t = 64_000_000

    /// Describes the state of the member with this ID.
    package init(of member: MemberID, in cluster: RestoredCluster) {
        self.cluster = cluster
        self.member = member
    }

    private var index: UInt64 { UInt64(cluster.members.count) }

    /// Replaces the members and the raft position of a database, and removes the alarms of the former members.
    package func apply(to content: inout SystemContent) {
        func put(_ key: String, _ value: [UInt8]) { content.buckets["meta"]?[Array(key.utf8)] = value }
        func bytes(_ number: UInt64) -> [UInt8] { withUnsafeBytes(of: number.bigEndian) { Array($0) } }
        content.replaceMembers(with: cluster.members)
        content.buckets["alarm"] = [:]
        put("consistent_index", bytes(index))
        // A database of etcd 3.4 has no term.
        if content.buckets["meta"]?[Array("term".utf8)] != nil { put("term", bytes(1)) }
    }

    /// Writes the log and the raft snapshot into `wal` and `snap` of a member's directory; nothing is flushed.
    ///
    /// - Throws: `DatabaseError`.
    package func write(into directory: String) throws(DatabaseError) {
        func name(_ first: UInt64, _ second: UInt64) -> String {
            [first, second].map { String((String(repeating: "0", count: 16) + String($0, radix: 16)).suffix(16)) }
                .joined(separator: "-")
        }
        let logFile = "\(directory)/wal/\(name(0, 0)).wal"
        do throws(SystemError) {
            try File.makeDirectory("\(directory)/wal")
            let log: [UInt8] = log
            let descriptor: Int32 = try File.open(logFile, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW)
            defer { close(descriptor) }
            try File.write(log, to: descriptor, logFile)
            guard ftruncate(descriptor, max(Self.logSize, off_t(log.count))) == 0 else {
                throw .failed("truncate", logFile)
            }
            try File.append(snapshot, to: "\(directory)/snap/\(name(1, index)).snap")
        } catch {
            throw .unreadable(path: error.path, doing: "writing the file", errno: error.code)
        }
    }

    private var log: [UInt8] {
        var (bytes, sum) = ([UInt8](), CRC32C())
        func add(_ type: UInt64, _ numbers: [UInt64], followedBy content: [UInt8] = []) {
            var message = ProtobufWriter()
            for (place, number) in numbers.enumerated() { message.uint64(place + 1, number, isRequired: true) }
            message.bytes(numbers.count + 1, content)
            bytes += LogRecord.frame(type, message.bytes, &sum)
        }
        add(LogRecord.start, [])
        add(LogRecord.metadata, [member.rawValue, cluster.id.rawValue])
        add(LogRecord.snapshot, [0, 0])
        for (place, added) in cluster.members.enumerated() {
            add(LogRecord.entry, [1, 1, UInt64(place + 1)], followedBy: addition(of: added))  // Type, term and index.
        }
        add(LogRecord.state, [1, cluster.members.first?.id.rawValue ?? 0, index])  // Term, vote and committed index.
        add(LogRecord.snapshot, [index, 1], followedBy: voters)
        guard let sequel else { return bytes }
        for (place, request) in zip((index + 1)..., sequel.requests) {
            add(LogRecord.entry, [0, 1, place], followedBy: request)
        }
        let last: UInt64 = index + UInt64(sequel.requests.count) + 1
        add(LogRecord.entry, [1, 1, last], followedBy: addition(of: sequel.added))
        add(LogRecord.state, [1, member.rawValue, last])
        return bytes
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
