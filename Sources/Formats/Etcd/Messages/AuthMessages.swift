/// Whether authentication is enabled in a cluster.
public struct AuthStatus: Sendable, Hashable {
    public var header = ResponseHeader()
    public var isEnabled = false
    /// The number of changes to users, roles and permissions.
    public var authRevision: UInt64 = 0

    public init() {}
}

extension AuthStatus: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: isEnabled = try reader.bool(field)
            case 3: authRevision = UInt64(try reader.revision(field))
            default: try reader.skip(field)
            }
        }
    }
}

struct AuthenticateResponse: DecodableMessage {
    var token = ""

    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            if field.number == 2 { token = try reader.string(field) } else { try reader.skip(field) }
        }
    }
}

/// The names of users or roles.
struct NamesResponse: DecodableMessage {
    var names: [String] = []

    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            if field.number == 2 { names.append(try reader.string(field)) } else { try reader.skip(field) }
        }
    }
}

struct RoleGetResponse: DecodableMessage {
    var permissions: [EtcdPermission] = []

    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 2: permissions.append(try reader.message(EtcdPermission.self, field))
            default: try reader.skip(field)
            }
        }
    }
}

/// A response whose header is the only used field.
struct HeaderResponse: DecodableMessage {
    var header = ResponseHeader()

    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            default: try reader.skip(field)
            }
        }
    }
}
