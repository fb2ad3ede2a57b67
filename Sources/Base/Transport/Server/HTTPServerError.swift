/// Why an HTTP server could not start.
public enum HTTPServerError: Error, Equatable, Sendable, CustomStringConvertible {
    /// Another process already uses the port.
    case portInUse(address: String, port: UInt16)
    /// The process has no permission. Ports below 1024 need privileges.
    case notPermitted(address: String, port: UInt16)
    /// The address does not belong to this machine or is not an IP address.
    case unusableAddress(String, reason: String)
    /// The certificate or its key cannot be used for TLS.
    case unusableCertificate
    /// The system reported another error.
    case failed(address: String, port: UInt16, reason: String)

    /// A sentence with the address and the remedy.
    public var description: String {
        switch self {
        case .portInUse(let address, let port):
            "port \(port) of \(address) is already in use; stop the process that listens on it, or use another port"
        case .notPermitted(let address, let port):
            "listening on port \(port) of \(address) is not permitted; use port 1024 or higher"
        case .unusableAddress(let address, let reason):
            "cannot listen on \"\(address)\" (\(reason)); use an IP address of this machine, such as 127.0.0.1"
        case .unusableCertificate:
            "the server certificate and the private key cannot be used for TLS; use a PEM certificate and its own key"
        case .failed(let address, let port, let reason):
            "the HTTP server on port \(port) of \(address) could not start: \(reason)"
        }
    }
}
