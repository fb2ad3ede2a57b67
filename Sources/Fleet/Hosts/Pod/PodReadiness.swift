import Model
import Synchronization
import System
import Transport

/// Finds out whether a Pod belongs into the Service for clients; this needs no controller.
///
/// A member behind a fence, such as that of a standby, is ready too: its budget must protect it, and the Service does not
/// know its port.
final class PodReadiness: Sendable {
    let host: LocalHost
    let engine: HTTPEngine
    /// The process that was seen to have a vote, which it keeps.
    private let voter: Mutex<Int32?> = Mutex(nil)

    init(host: LocalHost, engine: HTTPEngine) { (self.host, self.engine) = (host, engine) }

    /// Why the Pod is not ready; nil if its gateway answers, or if its member votes and has a leader.
    func objection() async -> String? {
        do {
            if let instance = try host.gateways().first {
                _ = try await host.askGateway(instance, GatewayOrder())
                return nil
            }
            guard let home = try await host.homes().first(where: { $0.pid != nil }), let owner = home.owner else {
                return "no member runs"
            }
            guard Self.hasLeader(inMetrics: try await read("/metrics", of: owner, at: home.clientURL)) else {
                return "the member has no leader"
            }
            guard voter.withLock(\.self) != home.pid else { return nil }
            let list = try Value(json: try await members(of: owner, at: home.peerURL))
            guard Self.hasVote(owner.member, in: list) else { return "the member is a learner" }
            voter.withLock { $0 = home.pid }
            return nil
        } catch {
            // Anybody can send the probe, and the status of the cluster has the details.
            return "its process does not answer"
        }
    }

    /// Judges the metrics of a member, which need no user, unlike its status.
    static func hasLeader(inMetrics text: String) -> Bool {
        text.utf8.split(separator: 0x0A).contains { $0.elementsEqual("etcd_server_has_leader 1".utf8) }
    }

    /// Judges the list at a member's peer port; the metrics can call a learner a voting member.
    static func hasVote(_ name: String, in list: Value) -> Bool {
        (list.array ?? []).contains { $0["name"]?.string == name && $0["isLearner"] != true }
    }

    /// Reads the list at the peer port, which checks the source address; a user's certificate does not cover loopback.
    private func members(of member: MemberIdentity, at url: String) async throws -> String {
        if let list = try? await read("/members", of: member, at: url, through: host.address) { return list }
        return try await read("/members", of: member, at: url)
    }

    private func read(_ path: String, of member: MemberIdentity, at url: String, through address: String = "127.0.0.1")
        async throws -> String
    {
        let port = try Endpoint(url: url).port
        let file = try LocalFiles.read(MemberCertificates.certificatePath(in: try host.home(of: member)))
        let own = String(decoding: file ?? [], as: UTF8.self)
        // The connection does not leave the Pod, and carries no secret.
        let tls = TLSOptions(clientCertificate: own, clientKey: own, skipsVerification: true)
        let client = HTTPClient(engine: engine, endpoint: try Endpoint(url: "https://\(address):\(port)", tls: tls))
        // An open connection would count as a client of the member.
        defer { client.close() }
        let response = try await client.send(HTTPClientRequest(path: path, timeout: .seconds(2)))
        guard response.status == 200 else { throw WireError("the member answers with status \(response.status)") }
        return response.text
    }
}
