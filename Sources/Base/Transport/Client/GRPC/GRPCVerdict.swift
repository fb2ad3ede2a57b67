/// Determines the result of a gRPC call.
///
/// A received status always decides, even if the connection failed afterwards. Otherwise the failure decides, then the
/// HTTP status, and finally whether the last message is complete.
struct GRPCVerdict {
    /// The URL of the server, for errors.
    let endpoint: String
    /// Whether the request can be sent again after it was sent.
    let isIdempotent: Bool

    /// The error of a call; nil if it was successful.
    ///
    /// `isComplete` shows whether the last message is complete.
    func error(_ outcome: TransferOutcome, _ status: GRPCStatusReader, isComplete: Bool) -> GRPCError? {
        if let code = status.code {
            return error(status: code, status.message, isComplete: isComplete)
        }
        if let failure = outcome.failure {
            return error(failure, wasStarted: outcome.wasStarted)
        }
        if status.httpStatus != 200 || !status.isGRPC {
            return notGRPC(status)
        }
        if !isComplete {
            return transport(.internal, "the answer ended in the middle of a message", .unknown)
        }
        return transport(.unknown, "the answer ended without a status", .unknown)
    }

    /// The error for an answer that the client rejected.
    func badAnswer(_ sentence: String) -> GRPCError { transport(.internal, sentence, .yes) }

    /// The error for an answer above the limit of its call.
    func tooLarge(_ byteCount: Int, _ limit: Int) -> GRPCError {
        transport(.resourceExhausted, "the answer has \(byteCount) bytes, but the limit is \(limit)", .yes)
    }

    var cancelled: GRPCError { transport(.cancelled, TransferFailure.cancelled.sentence, .unknown) }

    private func error(status code: GRPCCode, _ message: String, isComplete: Bool) -> GRPCError? {
        switch code {
        case .ok:
            return isComplete ? nil : transport(.internal, "the answer ended in the middle of a message", .yes)
        case .unknown where message == "context deadline exceeded":
            // etcd returns this Go error without its own code.
            return server(.deadlineExceeded, message)
        case .unknown where message == "context canceled":
            return server(.cancelled, message)
        default:
            return server(code, message)
        }
    }

    /// The error of a call that failed without a status.
    func error(_ failure: TransferFailure, wasStarted: Bool) -> GRPCError {
        let code: GRPCCode =
            switch failure {
            case .cancelled: .cancelled
            case _ where failure.isDeadline: .deadlineExceeded
            default: .unavailable
            }
        return transport(code, failure.sentence, wasStarted ? .unknown : .no, isOfTrust: failure.isOfTrust)
    }

    /// The error for a server that does not support gRPC ("HTTP to gRPC Status Code Mapping").
    private func notGRPC(_ status: GRPCStatusReader) -> GRPCError {
        let code: GRPCCode =
            switch status.httpStatus {
            case 400: .internal
            case 401: .unauthenticated
            case 403: .permissionDenied
            case 404: .unimplemented
            case 429, 502, 503, 504: .unavailable
            default: .unknown
            }
        let type = status.otherType.isEmpty ? "" : ", \(status.otherType)"
        return transport(
            code, "the server does not support gRPC: it answered HTTP/2 \(status.httpStatus)\(type)", .yes)
    }

    private func server(_ code: GRPCCode, _ message: String) -> GRPCError {
        GRPCError(
            code: code, message: message, endpoint: endpoint, wasSent: .yes, isTransport: false,
            isIdempotent: isIdempotent)
    }

    private func transport(
        _ code: GRPCCode, _ message: String, _ wasSent: Sent, isOfTrust: Bool = false
    ) -> GRPCError {
        GRPCError(
            code: code, message: message, endpoint: endpoint, wasSent: wasSent, isTransport: true,
            isOfTrust: isOfTrust, isIdempotent: isIdempotent)
    }
}
