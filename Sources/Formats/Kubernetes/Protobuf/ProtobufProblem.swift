/// The reason why a protobuf body cannot be read.
package enum ProtobufProblem: Error, Equatable, CustomStringConvertible {
    /// The bytes violate the wire format.
    case malformed(String)
    /// Documents of this kind are supported only as JSON or YAML.
    case unknownKind(String)

    package var description: String {
        switch self {
        case .malformed(let reason): reason
        case .unknownKind(let kind): "kind \"\(kind)\" is not supported as protobuf; send JSON"
        }
    }
}
