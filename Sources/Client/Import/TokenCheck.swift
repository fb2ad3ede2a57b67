import Etcd
import Model
import NodeReading
import Observers
import Transport

/// Compares the token of a server of k3s or RKE2 with the data of its running etcd, and warns if they do not match.
struct TokenCheck {
    /// The server; nil for another etcd, which needs no token.
    let server: RancherServer?
    let target: ClusterTarget

    /// Prints the warning; a command that makes backups also names what they lack.
    func run(in session: Session, makesBackups: Bool) async throws {
        guard let server, let endpoint = target.endpoints.first else { return }
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let problem: String?
        do {
            let request = RangeRequest(.prefix(RancherServer.keyPrefix), content: .keysOnly, isSerializable: true)
            let client = try MemberFinder(engine: engine).client(for: endpoint, of: target)
            let keys = try await client.range(request, timeout: .seconds(10)).keyValues
            problem = server.tokenProblem(with: keys.map { String(decoding: $0.key, as: UTF8.self) })
                .map { "\($0); \(server.tokenRemedy)" }
        } catch {
            try Task.checkCancellation()
            problem = "the server token could not be compared with the data (\(error))"
        }
        if let problem { try session.warnOnce(problem) }
        if makesBackups { try session.warnOnce(server.reminder) }
    }
}
