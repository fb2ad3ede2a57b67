extension DatabaseFile {
    /// Reads the members in the file alone; see `StoredMembers.completed` for a member's other files.
    ///
    /// - Throws: `DatabaseError`.
    public func storedMembers() throws(DatabaseError) -> StoredMembers {
        var buckets: MemberBuckets = MemberBuckets()
        let path = path
        try forEachSystemBucket { (name, walk) throws(DatabaseError) in
            guard name == "members" || name == "meta" else { return }
            try walk { (entry) throws(DatabaseError) in
                try buckets.take(entry, of: name) { DatabaseError(.damaged, path: path, "in bucket `\(name)`, \($0)") }
            }
        }
        return buckets.stored
    }

    /// Reads the members in the file of a running member.
    ///
    /// - Throws: `DatabaseError`, also if the member changes the file meanwhile; another attempt can then succeed.
    public static func storedMembers(ofRunningMemberAt path: String) throws(DatabaseError) -> StoredMembers {
        try DatabaseFile(path: path, isLockIgnored: true).storedMembers()
    }
}
