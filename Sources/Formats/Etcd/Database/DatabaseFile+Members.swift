/// The members that a database file contains.
public struct StoredMembers: Sendable, Equatable {
    /// The members.
    ///
    /// etcd 3.5.1 and some other releases do not store the client URLs.
    public var members: [EtcdMember] = []
    /// The index of the last raft entry in the file; of several files of a cluster, the one with the highest index is
    /// the newest.
    public var index: UInt64 = 0

    public init() {}
}

extension DatabaseFile {
    /// Reads the members in the file.
    ///
    /// - Throws: `DatabaseError`.
    public func storedMembers() throws(DatabaseError) -> StoredMembers {
        var stored = StoredMembers()
        let path = path
        try forEachSystemBucket { (name, walk) throws(DatabaseError) in
            guard name == "members" || name == "meta" else { return }
            try walk { (entry) throws(DatabaseError) in
                if name == "members" {
                    let member = try Self.member(entry) {
                        DatabaseError(.damaged, path: path, "in bucket `members`, \($0)")
                    }
                    stored.members.append(member)
                } else if entry.key.equals("consistent_index"), entry.value.count == 8 {
                    stored.index = entry.value.bigEndian(at: 0, as: UInt64.self)
                }
            }
        }
        return stored
    }

    /// Reads the members in the file of a running member.
    ///
    /// - Throws: `DatabaseError`, also if the member changes the file meanwhile; another attempt can then succeed.
    public static func storedMembers(ofRunningMemberAt path: String) throws(DatabaseError) -> StoredMembers {
        try DatabaseFile(path: path, isLockIgnored: true).storedMembers()
    }
}
