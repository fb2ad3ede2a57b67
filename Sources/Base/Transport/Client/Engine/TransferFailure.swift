enum TransferFailure: Error, Sendable, Hashable {
    case cancelled
    /// The deadline passed while the transfer waited for a free connection.
    case deadlineWhileWaiting
    /// The deadline passed before the connection was open.
    case deadlineWhileConnecting
    /// The deadline passed before the answer was complete.
    case deadlineWhileRunning
    /// The server sent nothing for longer than allowed.
    case silence(Duration)
    case engineStopped
    /// The process has no free file descriptor.
    case noDescriptors
    /// A new connection ended without an answer.
    ///
    /// Servers that require a client certificate also do this, because with TLS 1.3 they check it after the client
    /// considers the connection open. Servers that expect TLS do this as well.
    case newConnectionEnded(isTLS: Bool, detail: String)
    /// A TLS server does not offer HTTP/2.
    case noHTTP2
    /// The server takes no more calls on the connection, or refused this one without processing it.
    case goneAway
    /// The server ended the call without a status but kept the connection; the code is one of HTTP/2.
    case callReset(code: UInt32)
    /// A failure of the connection, with the number that libcurl has for it and the text of the library that failed.
    case library(code: Int, detail: String)

    /// What can fail on a connection for gRPC.
    ///
    /// The numbers are those of libcurl, so that both protocols fail in the same words.
    enum Cause: Int {
        case unknownHost = 6
        case noConnection = 7
        case violation = 16
        case closedEarly = 18
        case connectTimeout = 28
        case handshake = 35
        case notSent = 55
        case reset = 56
        case ownCertificate = 58
        case untrusted = 60
        case authority = 77
    }

    init(_ cause: Cause, _ detail: String) { self = .library(code: cause.rawValue, detail: detail) }

    /// Whether the connection caused the failure, so that another connection may succeed.
    var isOfConnection: Bool {
        switch self {
        case .library(let code, _): [7, 16, 18, 52, 55, 56, 65].contains(code)
        case .callReset: true
        default: false
        }
    }

    /// Whether the server ended this call with an error but kept the connection.
    var isCallReset: Bool {
        if case .callReset = self { true } else { false }
    }

    /// Whether the TLS verification of the client or the server failed.
    var isOfTrust: Bool {
        switch self {
        case .newConnectionEnded(isTLS: true, _): true
        case .library(let code, _): [35, 43, 58, 59, 60, 77].contains(code)
        default: false
        }
    }

    /// Whether a time limit passed.
    var isDeadline: Bool {
        switch self {
        case .deadlineWhileWaiting, .deadlineWhileConnecting, .deadlineWhileRunning, .silence: true
        case .library(let code, _): code == 28
        default: false
        }
    }

    /// The problem and, if possible, the remedy, as a clause without the name of the server.
    ///
    /// The texts of libcurl can be misleading: it reports a restarted server as "Transferred a partial file" and a
    /// missing client certificate as "Failed sending data". They are therefore only added in parentheses.
    var sentence: String {
        switch self {
        case .cancelled: "the call was cancelled"
        case .deadlineWhileWaiting: "the deadline passed while all connections were busy"
        case .deadlineWhileConnecting: "no connection before the deadline"
        case .deadlineWhileRunning: "no complete answer before the deadline"
        case .silence(let duration): "the server sent nothing for \(duration)"
        case .engineStopped: "the HTTP engine is shut down"
        case .noHTTP2: "the server does not support gRPC: it offers no HTTP/2 on this port"
        case .goneAway: "the server accepts no more requests on this connection"
        case .callReset(let code): "the server ended the call without an answer (HTTP/2 error \(code))"
        case .noDescriptors: "the process has no free file descriptor: raise the limit (LimitNOFILE, ulimit -n)"
        case .newConnectionEnded(_, let detail) where detail.contains("CONNECT tunnel"),
            .library(_, let detail) where detail.contains("CONNECT tunnel"):
            "the proxy refused the connection: check its rules, and no_proxy (\(detail))"
        case .newConnectionEnded(isTLS: true, let detail):
            "the server ended the new TLS connection without an answer: it may require a client certificate"
                + " or reject the one it received (\(detail))"
        case .newConnectionEnded(isTLS: false, let detail):
            "the server ended the new connection without an answer: it may expect TLS or another protocol (\(detail))"
        case .library(let code, let detail):
            detail.isEmpty ? Self.meaning(of: code) : "\(Self.meaning(of: code)) (\(detail))"
        }
    }

    private static func meaning(of code: Int) -> String {
        switch code {
        case 3: "the URL is malformed"
        case 5: "the host name of the proxy cannot be resolved: check the proxy's URL"
        case 6: "the host name cannot be resolved: check it and the name servers"
        case 7: "no connection: no process listens there, or a firewall blocks it"
        case 16: "the server violated the HTTP/2 protocol"
        case 18, 52: "the server closed the connection before its answer was complete"
        case 23, 42: "the reader of the answer stopped the transfer"
        case 28: "no connection in time"
        case 27: "out of memory"
        case 35:
            "the TLS handshake failed: the server may not support TLS on this port, or rejects the client certificate"
        case 55, 65: "the server closed the connection before it received the whole request"
        case 56: "the server reset the connection"
        case 43, 58: "the client certificate or its key cannot be used: check that both are PEM and belong together"
        case 59: "the server and this client support no common TLS cipher"
        case 60: "the server's certificate is not trusted: check the certificate authority and the server name"
        case 77: "the certificate authority cannot be read: check that it is PEM"
        default: "the transfer failed with libcurl error \(code)"
        }
    }
}
