import Model

/// A member's directory in which etcd applies the tail of a log, whatever its flags are, and serves no client.
///
/// The requests are the committed log of a cluster whose second member does not exist. Without a leader, etcd accepts no
/// write and ends no lease. The last entry adds a third member, so the database shows when all entries are applied.
package enum TailReplay {
    private static let last: EtcdMember = EtcdMember(id: 3, name: "replayed", peerURLs: ["http://127.0.0.3:0"])

    /// Prepares a directory that has a copy of the database in `snap/db`.
    package static func prepare(_ directory: String, with tail: LogTail) throws(DatabaseError) {
        let members: [EtcdMember] = (1...2).map {
            EtcdMember(name: "replay-\($0)", peerURLs: ["http://127.0.0.\($0):0"])
        }
        let cluster: RestoredCluster = RestoredCluster(members: members, source: 0, revision: 0, data: [])
        var writer: MemberDataWriter = MemberDataWriter(of: cluster.members[0].id, in: cluster)
        writer.sequel = (tail.requests, last)
        try writer.write(into: directory)
    }

    /// Prepares a directory without keys, which shows only whether etcd starts.
    package static func prepareEmpty(_ directory: String) throws(DatabaseError) {
        try SystemContent.empty.writeWithoutKeys(to: "\(directory)/snap/db")
        try prepare(directory, with: LogTail(files: [], last: 0))
    }

    /// Whether etcd has applied all requests, and has written their result to the database.
    package static func isFinished(in directory: String) -> Bool {
        // A file that etcd changes meanwhile is read again later.
        let stored: StoredMembers? = try? DatabaseFile.storedMembers(ofRunningMemberAt: "\(directory)/snap/db")
        return stored?.known.contains { $0.id == last.id } ?? false
    }

    /// Whether these are the members of such a directory.
    package static func isReplay(_ members: [EtcdMember]) -> Bool {
        members.contains { $0.peerURLs == ["http://127.0.0.1:0"] }
    }
}
