public import Model
import Synchronization
public import Transport

/// Connects the controller with the machines on which `lodestone host` runs.
public final class RemoteHosts: HostConnector {
    /// What of a record makes a connection.
    private struct Key: Equatable {
        var uid: String
        var url: String
        var address: String
    }

    private let engine: HTTPEngine
    private let version: String
    private let term: @Sendable () -> Int64
    private let current = Current()
    private let hosts = Mutex<[String: (key: Key, host: RemoteHost)]>([:])

    /// The present credentials, which all connections share.
    private final class Current: Sendable {
        let credentials = Mutex<HostCredentials?>(nil)
    }

    /// The credentials of this controller; nil before the first machine was invited.
    ///
    /// New ones are used from the next call on.
    public var credentials: HostCredentials? {
        get { current.credentials.withLock(\.self) }
        set { current.credentials.withLock { $0 = newValue } }
    }

    /// Creates the connector without credentials.
    ///
    /// - Parameters:
    ///   - engine: the connections.
    ///   - version: the version of this controller, which agents judge.
    ///   - term: returns the term of this controller; a machine refuses orders of an older one than it has seen.
    public init(engine: HTTPEngine, version: String, term: @escaping @Sendable () -> Int64 = { 0 }) {
        (self.engine, self.term) = (engine, term)
        self.version = version
    }

    /// The machine that a record describes; always the same object for an unchanged record.
    ///
    /// - Throws: `HostError` for a record without a URL.
    public func host(_ record: EtcdHost) throws -> any MemberHost { try remote(record) }

    /// The machine that a record describes, with the calls for its certificate.
    public func remote(_ record: EtcdHost) throws(HostError) -> RemoteHost {
        let name = record.metadata.name
        guard let parts = try? Endpoint(url: record.spec.url), parts.scheme == .https else {
            throw HostError(
                .unreachable, host: name, "spec.url: \"\(record.spec.url)\" is not a URL such as https://10.0.0.5:2378")
        }
        let address = record.status.address.isEmpty ? parts.host : record.status.address
        let key = Key(uid: record.metadata.uid, url: record.spec.url, address: address)
        return hosts.withLock { hosts in
            if let known = hosts[name], known.key == key { return known.host }
            let host = RemoteHost(
                name: name, address: address, url: key.url, serverName: HostCredentials.serverName(of: record.metadata),
                engine: engine, ownVersion: version, term: term
            ) { [current] in current.credentials.withLock(\.self) }
            hosts[name] = (key, host)
            return host
        }
    }
}
