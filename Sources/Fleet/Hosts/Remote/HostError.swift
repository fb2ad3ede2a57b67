import Archive
import Etcd
import Model

/// An error of the connection to a machine, or of its agent, `lodestone host`.
///
/// Whether the call had an effect is unknown. Every call can be repeated.
public struct HostError: Error, Sendable, Equatable, CustomStringConvertible {
    public enum Code: String, Sendable {
        /// The agent does not answer. The members on the machine may still run.
        case unreachable
        /// The agent rejected the certificate of the controller.
        case refused
        /// Another controller has taken over since this one was elected.
        case outdated
        /// The agent reported an error that has no kind of its own.
        case failed
    }

    public let code: Code
    public let host: String
    /// The problem and its remedy, as a clause without a full stop.
    public let detail: String

    public init(_ code: Code, host: String, _ detail: String) {
        self.code = code
        self.host = host
        self.detail = detail
    }

    /// A sentence with the machine and the problem.
    public var description: String { "machine \"\(host)\": \(detail)." }
}

/// An error of a call as it crosses the connection.
enum WireFailure {
    /// The answer to a failed call.
    static func write(_ error: any Error) -> Value {
        let (kind, content): (String, Value) =
            switch error {
            case let error as NodeError: ("node", error.written)
            case let error as ArchiveError: ("archive", error.written)
            case let error as EtcdError: ("etcd", error.written)
            case let error as HostError: ("host", .string(error.code.rawValue))
            default: ("other", .null)
            }
        let text = (error as? HostError)?.detail ?? "\(error)"
        return ["kind": .string(kind), "error": content, "message": .string(text)]
    }

    /// The error that a machine reported, or `HostError` for one that only a later version knows.
    static func read(_ value: Value, of host: String) -> any Error {
        let (error, message) = (value["error"], value["message"]?.string ?? "an unknown error occurred")
        do throws(WireError) {
            switch value["kind"]?.string {
            case "node": return try NodeError.read(error)
            case "archive": return try ArchiveError.read(error)
            case "etcd": return try EtcdError.read(error)
            case "host":
                return HostError(error?.string.flatMap(HostError.Code.init) ?? .failed, host: host, message)
            default: break
            }
        } catch {
            // The text below describes the error.
        }
        return HostError(.failed, host: host, message.hasSuffix(".") ? String(message.dropLast()) : message)
    }
}
