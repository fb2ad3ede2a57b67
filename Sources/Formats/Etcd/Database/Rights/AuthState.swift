import Model

/// The users, roles and passwords of a cluster, and whether it requires a login.
///
/// It keeps the messages of etcd's buckets `authUsers` and `authRoles` byte for byte, by the bytes of their names.
public struct AuthState: Sendable, Equatable {
    /// The place of a state in the history of one cluster.
    ///
    /// etcd counts each change in its auth revision, except `auth enable`. So of two states with one revision, the enabled
    /// one is the later one.
    package struct Version: Sendable, Comparable {
        package var revision: UInt64
        package var isEnabled: Bool

        package init(revision: UInt64, isEnabled: Bool) {
            self.revision = revision
            self.isEnabled = isEnabled
        }

        package static func < (left: Version, right: Version) -> Bool {
            left.revision == right.revision ? !left.isEnabled && right.isEnabled : left.revision < right.revision
        }
    }

    /// etcd's `authpb.User`.
    struct User {
        var hash: [UInt8] = []
        var roles: [[UInt8]] = []
        var hasNoPassword: Bool = false

        /// Reads a message; one that is not valid has no password and no role.
        init(_ message: [UInt8]) {
            hash = AuthState.values(of: 2, in: message).last ?? []
            roles = AuthState.values(of: 3, in: message)
            hasNoPassword = AuthState.values(of: 4, in: message).last?.isEmpty == false
        }

        func message(named name: [UInt8]) -> [UInt8] {
            var writer: ProtobufWriter = ProtobufWriter()
            writer.bytes(1, name)
            writer.bytes(2, hash)
            for role in roles { writer.bytes(3, role, isRequired: true) }
            writer.message(4) { $0.bool(1, hasNoPassword) }
            return writer.bytes
        }
    }

    static let root: [UInt8] = Array("root".utf8)
    private static let enabledKey: [UInt8] = Array("authEnabled".utf8)
    private static let revisionKey: [UInt8] = Array("authRevision".utf8)

    package var version: Version = Version(revision: 0, isEnabled: false)
    var users: [[UInt8]: [UInt8]] = [:]
    var roles: [[UInt8]: [UInt8]] = [:]

    /// The state of a cluster that has never had a user.
    package init() {}

    /// - Throws: `DatabaseError`.
    package init(of file: DatabaseFile) throws(DatabaseError) {
        let buckets: [String: [[UInt8]: [UInt8]]] = try SystemContent(of: file).buckets
        users = buckets["authUsers"] ?? [:]
        roles = buckets["authRoles"] ?? [:]
        version.isEnabled = buckets["auth"]?[Self.enabledKey]?.first == 1
        version.revision = (buckets["auth"]?[Self.revisionKey] ?? []).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// - Throws: `DatabaseError`.
    package init(of outline: DatabaseOutline) throws(DatabaseError) { try self.init(of: outline.file) }

    /// The buckets of a database with this state.
    var buckets: [String: [[UInt8]: [UInt8]]] {
        let revision: [UInt8] = withUnsafeBytes(of: version.revision.bigEndian) { Array($0) }
        return [
            "auth": [Self.enabledKey: [version.isEnabled ? 1 : 0], Self.revisionKey: revision],
            "authUsers": users, "authRoles": roles,
        ]
    }

    /// The users, in no order.
    package var logins: [StoredUser] {
        users.map { name, message in
            var user: StoredUser = StoredUser()
            user.name = String(decoding: name, as: UTF8.self)
            user.hasPassword = !User(message).hash.isEmpty
            return user
        }
    }

    package var hasUsers: Bool { !users.isEmpty }

    /// Whether authentication can be enabled, which etcd allows only if a user root has the role root.
    package var hasRoot: Bool { users[Self.root].map { User($0).roles.contains(Self.root) } ?? false }

    package func has(user name: String) -> Bool { users[Array(name.utf8)] != nil }

    /// Deletes a user, unless it is root.
    package mutating func remove(user name: String) {
        if name != "root" { users[Array(name.utf8)] = nil }
    }

    /// Gives each user the password that it has in another state; a user that is missing there keeps its own.
    package mutating func takePasswords(of other: AuthState) {
        for (name, message) in users {
            guard var user = other.users[name].map(User.init) else { continue }
            user.roles = User(message).roles
            users[name] = user.message(named: name)
        }
    }

    /// The contents of all fields with a number, as far as the message is valid.
    static func values(of number: Int, in message: [UInt8]) -> [[UInt8]] {
        var found: [[UInt8]] = []
        try? message.withUnsafeBytes { bytes in
            var reader: ProtobufReader = ProtobufReader(bytes)
            while let field = try reader.next() {
                if field.number == number { found.append(try reader.array(field)) } else { try reader.skip(field) }
            }
        }
        return found
    }
}

extension AuthState {
    /// The state as a protobuf message in base64; see docs/developers/stored-formats.md.
    package var text: String {
        var writer: ProtobufWriter = ProtobufWriter()
        writer.uint64(1, version.revision)
        writer.bool(2, version.isEnabled)
        for (field, entries) in [(3, users), (4, roles)] {
            for entry in entries.sorted(by: { $0.key.precedes($1.key) }) { writer.bytes(field, entry.value) }
        }
        return Base64.encode(writer.bytes)
    }

    /// Reads `text`; nil if it is not valid.
    package init?(text: String) {
        guard let message = Base64.decode(text), let state = try? message.withUnsafeBytes(Self.read) else { return nil }
        self = state
    }

    private static func read(_ bytes: UnsafeRawBufferPointer) throws -> AuthState {
        var state: AuthState = AuthState()
        var reader: ProtobufReader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: state.version.revision = try reader.uint64(field)
            case 2: state.version.isEnabled = try reader.bool(field)
            case 3, 4:
                let message: [UInt8] = try reader.array(field)
                guard let name = values(of: 1, in: message).last else { continue }
                if field.number == 3 { state.users[name] = message } else { state.roles[name] = message }
            default: try reader.skip(field)
            }
        }
        return state
    }
}
