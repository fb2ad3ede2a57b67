/// A member with its place on this machine, as its process is started.
@dynamicMemberLookup
public struct PlacedMember: Sendable, Equatable {
    public var spec: MemberSpec
    /// The absolute path of the etcd binary.
    public var binary: String
    /// The home of the member, with its data directory and its log.
    public var directory: MemberDirectory

    public init(_ spec: MemberSpec, binary: String, directory: MemberDirectory) {
        self.spec = spec
        self.binary = binary
        self.directory = directory
    }

    public subscript<Value>(dynamicMember setting: WritableKeyPath<MemberSpec, Value>) -> Value {
        get { spec[keyPath: setting] }
        set { spec[keyPath: setting] = newValue }
    }

    /// The arguments of etcd, without the name of the program.
    ///
    /// - Throws: `invalidSpec` or `reservedFlag`.
    public func arguments() throws(NodeError) -> [String] {
        guard binary.hasPrefix("/") else {
            throw .invalidSpec(
                member: spec.identity.description, problem: "the binary \"\(binary)\" is not an absolute path")
        }
        return try spec.arguments(in: directory)
    }
}
