public import Etcd
import Observers
public import Transport

extension MemberOptions {
    /// Clients of the members that the options name.
    ///
    /// - Throws: `UsageError` for an invalid URL, `FileError` for a file that cannot be read.
    public func clients(in session: Session, command: String, engine: HTTPEngine) throws -> EtcdEndpoints {
        let target = try target(in: session, command: command)
        let clients = try target.endpoints.map { url in
            EtcdClient(
                engine: engine,
                endpoint: try Endpoint(url: url, tls: url.lowercased().hasPrefix("https://") ? target.tls : nil),
                credentials: target.credentials)
        }
        guard let first = clients.first else {
            throw UsageError("no member is given; use --endpoints URL", command: command)
        }
        return EtcdEndpoints(first, Array(clients.dropFirst()))
    }
}
