public import Model

/// A member in the member list of a cluster.
public struct EtcdMember: Sendable, Hashable {
    /// The member ID.
    ///
    /// The tools of etcd print it in hexadecimal.
    public var id: MemberID = 0
    /// The name; empty until the member has started for the first time.
    public var name = ""
    public var peerURLs: [String] = []
    /// The URLs for clients that the member published; empty until it has started for the first time.
    public var clientURLs: [String] = []
    /// Whether the member is a learner, which has no vote.
    public var isLearner = false
    /// The peer URLs at which a survey has found a member whose own ones name no machine; etcd does not send this.
    package var foundAt: [String] = []
    /// Whether a survey has found this ID in separate clusters, so that only the address identifies the member.
    package var sharesID: Bool = false

    public init(
        id: MemberID = 0, name: String = "", peerURLs: [String] = [], clientURLs: [String] = [], isLearner: Bool = false
    ) {
        self.id = id
        self.name = name
        self.peerURLs = peerURLs
        self.clientURLs = clientURLs
        self.isLearner = isLearner
    }

    /// Takes a missing name and missing URLs from the member with the same ID.
    package func completed(by others: [EtcdMember]) -> EtcdMember {
        var member: EtcdMember = self
        for other in others where other.id == id {
            if member.name.isEmpty { member.name = other.name }
            if member.peerURLs.isEmpty { member.peerURLs = other.peerURLs }
            if member.clientURLs.isEmpty { member.clientURLs = other.clientURLs }
        }
        return member
    }

    /// Whether the name and the URLs can stand in a list of members, in a file of settings and in a command.
    package var isWellFormed: Bool { Self.isName(name) && (peerURLs + clientURLs).allSatisfy(Self.isURL) }

    /// Whether a text has nothing that ends a name in such a place, or leads out of a directory; it may be empty.
    package static func isName(_ text: String) -> Bool {
        text.inert == text && !text.contains("..") && !text.utf8.contains(where: #",="'$\;&|<>"#.utf8.contains)
    }

    /// Whether a text is a scheme of etcd with an address, or with the path of a socket.
    private static func isURL(_ text: String) -> Bool {
        let scheme: Substring = text.prefix { $0 != ":" }
        let isSocket: Bool = ["unix", "unixs"].contains(scheme)
        let isPlain: Bool = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:/[]%".contains($0)) }
        return isPlain && !text.contains("..") && (isSocket || MemberStatus.host(of: text) != nil)
    }
}

extension EtcdMember: DecodableMessage {
    /// Decodes an `etcdserverpb.Member`.
    package init(message: UnsafeRawBufferPointer) throws(ProtobufError) { try self.init(decoding: message) }

    /// Writes the fields of an `etcdserverpb.Member`.
    package func write(to writer: inout ProtobufWriter) {
        writer.uint64(1, id.rawValue)
        writer.string(2, name)
        for url in peerURLs { writer.string(3, url) }
        for url in clientURLs { writer.string(4, url) }
        writer.bool(5, isLearner)
    }

    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: id = MemberID(try reader.uint64(field))
            case 2: name = try reader.string(field)
            case 3: peerURLs.append(try reader.string(field))
            case 4: clientURLs.append(try reader.string(field))
            case 5: isLearner = try reader.bool(field)
            default: try reader.skip(field)
            }
        }
    }
}

public struct EtcdMemberList: Sendable, Hashable {
    public var header = ResponseHeader()
    /// The members, in no particular order.
    public var members: [EtcdMember] = []

    public init() {}

    /// Decodes the answer to MemberList.
    package init(message: UnsafeRawBufferPointer) throws(ProtobufError) { try self.init(decoding: message) }

    /// Whether the member that answered is missing in its own list; a proxy may name no member.
    package var isOfRemovedMember: Bool {
        header.memberID != .noMember && !members.isEmpty && !members.contains { $0.id == header.memberID }
    }
}

extension EtcdMemberList: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: members.append(try reader.message(EtcdMember.self, field))
            default: try reader.skip(field)
            }
        }
    }
}

public struct EtcdMemberAddition: Sendable, Hashable {
    public var header = ResponseHeader()
    public var member = EtcdMember()
    /// All members, including the new one.
    public var members: [EtcdMember] = []

    public init() {}
}

extension EtcdMemberAddition: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: member = try reader.message(EtcdMember.self, field)
            case 3: members.append(try reader.message(EtcdMember.self, field))
            default: try reader.skip(field)
            }
        }
    }
}
