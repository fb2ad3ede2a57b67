/// The status of a gRPC call, with the numbers of the gRPC specification ("Status codes and their use in gRPC").
public enum GRPCCode: Int, Sendable, Hashable, CaseIterable, CustomStringConvertible {
    /// Success. It is never the code of an error.
    case ok = 0
    case cancelled = 1
    /// The error has no other code.
    case unknown = 2
    /// The request is not valid in any state of the server.
    case invalidArgument = 3
    /// No answer arrived in time. The call may have taken effect.
    case deadlineExceeded = 4
    /// The requested object does not exist.
    case notFound = 5
    case alreadyExists = 6
    /// The caller has no permission.
    case permissionDenied = 7
    /// A resource is exhausted, for example the space quota of etcd.
    case resourceExhausted = 8
    /// The state of the server does not allow this call.
    case failedPrecondition = 9
    /// The call conflicts with another one. The caller can start again.
    case aborted = 10
    /// A value is outside the valid range, for example a compacted revision.
    case outOfRange = 11
    /// The server does not support this method.
    case unimplemented = 12
    /// The server or the protocol failed internally.
    case `internal` = 13
    /// The server is not available now. A retry may succeed.
    case unavailable = 14
    /// Data is lost or corrupt.
    case dataLoss = 15
    /// The credentials are missing or not valid, for example an expired token.
    case unauthenticated = 16

    /// The name in the specification, for example `DEADLINE_EXCEEDED`.
    public var description: String {
        switch self {
        case .ok: "OK"
        case .cancelled: "CANCELLED"
        case .unknown: "UNKNOWN"
        case .invalidArgument: "INVALID_ARGUMENT"
        case .deadlineExceeded: "DEADLINE_EXCEEDED"
        case .notFound: "NOT_FOUND"
        case .alreadyExists: "ALREADY_EXISTS"
        case .permissionDenied: "PERMISSION_DENIED"
        case .resourceExhausted: "RESOURCE_EXHAUSTED"
        case .failedPrecondition: "FAILED_PRECONDITION"
        case .aborted: "ABORTED"
        case .outOfRange: "OUT_OF_RANGE"
        case .unimplemented: "UNIMPLEMENTED"
        case .internal: "INTERNAL"
        case .unavailable: "UNAVAILABLE"
        case .dataLoss: "DATA_LOSS"
        case .unauthenticated: "UNAUTHENTICATED"
        }
    }
}
