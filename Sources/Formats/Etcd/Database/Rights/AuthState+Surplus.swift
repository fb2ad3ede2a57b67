extension AuthState {
    /// What this state allows and a later one does not, each as a noun phrase.
    package func surplus(over later: AuthState) -> [String] {
        if later.version.isEnabled, !version.isEnabled { return ["access without a login, for everyone"] }
        var found: [String] = []
        var held: Set<[UInt8]> = []
        for (name, message) in users.sorted(by: { $0.key.precedes($1.key) }) {
            let user: User = User(message)
            held.formUnion(user.roles)
            guard let present = later.users[name].map(User.init) else {
                let roles: String = user.roles.map(Self.quoted).joined(separator: ", ")
                found.append("the user \(Self.quoted(name))" + (roles.isEmpty ? "" : " (with \(roles))"))
                continue
            }
            if !user.hash.isEmpty, user.hash != present.hash {
                found.append("a former password of \(Self.quoted(name))")
            }
            found += user.roles.filter { !present.roles.contains($0) }.map {
                "the role \(Self.quoted($0)) of \(Self.quoted(name))"
            }
        }
        for (name, message) in roles.sorted(by: { $0.key.precedes($1.key) }) where held.contains(name) {
            let present: Set<EtcdPermission> = Set(Self.permissions(in: later.roles[name] ?? []))
            for permission in Self.permissions(in: message)
            where !present.contains(permission) && !present.contains(EtcdPermission(.readWrite, on: permission.range)) {
                let verb: String =
                    switch permission.access {
                    case .read: "read"
                    case .write: "write"
                    case .readWrite: "read and write"
                    }
                found.append("the permission of the role \(Self.quoted(name)) to \(verb) \(permission.range)")
            }
        }
        return found
    }

    private static func permissions(in role: [UInt8]) -> [EtcdPermission] {
        values(of: 2, in: role).compactMap { message in
            try? message.withUnsafeBytes { try EtcdPermission(decoding: $0) }
        }
    }

    private static func quoted(_ name: [UInt8]) -> String { "\"\(String(decoding: name, as: UTF8.self))\"" }
}
