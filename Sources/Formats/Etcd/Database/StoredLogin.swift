/// A user in a database file, with the hash of the password.
package struct StoredLogin: Sendable {
    package var name: String = ""
    /// The bcrypt hash; empty for a user without a password.
    package var hash: [UInt8] = []

    /// The user without the hash.
    var user: StoredUser {
        var user = StoredUser()
        (user.name, user.hasPassword) = (name, !hash.isEmpty)
        return user
    }

    /// Reads `authpb.User`: the name is field 1, the hash of the password field 2.
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: name = try reader.string(field)
            case 2: hash = try reader.array(field)
            default: try reader.skip(field)
            }
        }
    }

    /// The users in a file, by name.
    ///
    /// - Throws: `DatabaseError`.
    package static func all(in file: DatabaseFile) throws(DatabaseError) -> [StoredLogin] {
        var logins: [StoredLogin] = []
        try file.forEachSystemBucket { (name, walk) throws(DatabaseError) in
            guard name == "authUsers" else { return }
            try walk { (entry) throws(DatabaseError) in
                do throws(ProtobufError) {
                    logins.append(try StoredLogin(decoding: entry.value))
                } catch {
                    throw DatabaseError(
                        .damaged, path: file.path, "in bucket `authUsers`, a user is not a valid protobuf message")
                }
            }
        }
        return logins
    }
}
