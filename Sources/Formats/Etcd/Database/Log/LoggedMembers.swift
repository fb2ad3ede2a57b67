import Model

/// The members that a write-ahead log adds and does not remove again.
///
/// The log outlives a damaged database. The list is incomplete, because etcd removes the old files of its log.
package struct LoggedMembers: Sendable {
    package private(set) var members: [EtcdMember] = []

    /// The type of a `raftpb.Entry` that has a `raftpb.ConfChange`.
    private static let changeOfMembers: UInt64 = 1
    /// The type of a `raftpb.ConfChange` that removes a member.
    private static let removal: UInt64 = 1

    /// Reads the files of a log, which are given in order; an unreadable one adds nothing.
    package init(files: [String]) {
        for file in files {
            _ = (try? WriteAheadLog.content(of: file))?.withUnsafeBytes { bytes in
                LogRecord.forEach(in: bytes) { record in
                    if record.type == LogRecord.entry, record.numbers(1) == [Self.changeOfMembers] { take(record) }
                    return true
                }
            }
        }
    }

    private mutating func take(_ entry: LogRecord) {
        guard let bytes = entry.payload else { return }
        var change: LogRecord = entry
        change.data = bytes
        let numbers: [UInt64] = change.numbers(3)  // Its ID, its type and the member.
        guard numbers[1] != Self.removal else { return members.removeAll { $0.id.rawValue == numbers[2] } }
        // A promotion has no addresses.
        guard let context = change.payload,
            let member = PeerMemberList.members(in: "[\(String(decoding: context, as: UTF8.self))]")?.first,
            !member.peerURLs.isEmpty
        else { return }
        members = members.filter { $0.id != member.id } + [member]
    }
}
