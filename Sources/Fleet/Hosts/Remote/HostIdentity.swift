import Crypto
package import Model
import Synchronization
import System
import Transport

/// The name and the certificates of this machine, kept in one file that only its owner can read.
///
/// The private key is made here and never leaves the machine; only a Pod gets it from the controller, in a Secret.
public final class HostIdentity: Sendable {
    private struct State {
        var credentials: HostCredentials
        /// The key of a request whose certificate has not arrived yet.
        var next: CertificateRequest?
    }

    /// The name of the machine in records.
    public let name: String
    /// The address at which the controller and other members reach the machine.
    public let address: String
    /// The port at which the controller reaches the agent.
    public let port: UInt16
    /// The URL of the controller that the machine joined; empty if an earlier version has not stored it.
    public let server: String
    private let path: String
    private let state: Mutex<State>

    /// Reads the identity; nil if the machine has not joined yet.
    ///
    /// - Throws: `NodeError` if the file cannot be read, `HostError` if it is damaged.
    public init?(path: String) throws {
        guard let bytes = try LocalFiles.read(path) else { return nil }
        do {
            let value = try Value(json: bytes)
            name = try .read(value["name"])
            address = try .read(value["address"])
            port = UInt16(clamping: try Int.read(value["port"]))
            server = value["server"]?.string ?? ""
            state = Mutex(
                State(
                    credentials: HostCredentials(
                        authority: try .read(value["authority"]), certificate: try .read(value["certificate"]),
                        key: try .read(value["key"]))))
        } catch {
            throw HostError(
                .failed, host: LocalHost.localName, "\(path) is damaged (\(error)); delete it and join again")
        }
        self.path = path
    }

    /// Stores the identity of a machine that joins.
    ///
    /// - Throws: `NodeError` if the file cannot be written.
    public init(
        _ credentials: HostCredentials, name: String, address: String, port: UInt16, server: String = "", path: String
    ) throws(NodeError) {
        (self.name, self.address, self.port, self.server, self.path) = (name, address, port, server, path)
        state = Mutex(State(credentials: credentials))
        try store(credentials)
    }

    public var credentials: HostCredentials { state.withLock(\.credentials) }

    private func store(_ credentials: HostCredentials) throws(NodeError) {
        let document = credentials.identity(named: name, address: address, port: Int(port), server: server)
        try LocalFiles.makeDirectory(LocalFiles.parent(path))
        try LocalFiles.replace(path, with: Array(document.prettyJSON.utf8))
    }

    // MARK: Renewal

    /// Makes a new key and returns the request for its certificate.
    func makeRequest() throws(CryptoError) -> String {
        let request = try CertificateRequest(commonName: name)
        state.withLock { $0.next = request }
        return request.pem
    }

    /// Replaces key and certificates with those that a Pod has got; `install` gives them to the server.
    func replace(_ credentials: HostCredentials, install: (HTTPServerOptions.TLS) throws -> Void) throws {
        try state.withLock { state in
            try install(credentials.server)
            try store(credentials)
            state.credentials = credentials
        }
    }

    /// Replaces the certificate with that of the last request.
    ///
    /// - Throws: `WireError` if it does not belong to the request, `NodeError` if it cannot be stored, or the error of
    ///   `install`, which gives the certificates to the server. The former certificate then stays in use.
    func renew(
        certificate: String, authority: String, install: (HTTPServerOptions.TLS) throws -> Void
    ) throws {
        try state.withLock { state in
            guard let key = state.next?.privateKeyPEM,
                try Certificate(pem: certificate).belongs(toPrivateKeyPEM: key)
            else { throw WireError("the certificate does not belong to the last request") }
            let credentials = HostCredentials(authority: authority, certificate: certificate, key: key)
            try install(credentials.server)
            try store(credentials)
            (state.credentials, state.next) = (credentials, nil)
        }
    }
}

extension HostCredentials {
    /// The content of the file of an identity.
    fileprivate func identity(named name: String, address: String, port: Int, server: String) -> Value {
        [
            "name": .string(name), "address": .string(address), "port": .integer(Int64(port)),
            "server": .string(server),
            "authority": .string(authority), "certificate": .string(certificate), "key": .string(key),
        ]
    }

    /// The same for a host that does not join, with the URL of its agent.
    ///
    /// - Throws: `EndpointError`.
    package func identity(named name: String, at url: String) throws -> Value {
        let endpoint = try Endpoint(url: url)
        return identity(named: name, address: endpoint.host, port: endpoint.port, server: "")
    }
}
