import Etcd
import Model
import Synchronization
import Transport

/// Finds members that should accept connections with and without TLS at one port, and accept only those with TLS.
///
/// Before 3.4.25 and 3.5.8, any start of etcd can end like this (`embed/serve.go` lets the server for TLS take over the
/// other connections). Such a member votes, so it is probed with TLS: only then can the quorum be counted for its restart.
final class BothWayProbes: Sendable {
    /// The processes that have accepted both ways, by cluster.
    ///
    /// They are not asked again, because the connection would count as that of an old client.
    private let proven: Mutex<[String: Set<ClusterTarget.MemberProcess>]> = Mutex([:])
    private let finder: MemberFinder

    init(finder: MemberFinder) { self.finder = finder }

    /// Corrects the results of the members that accept only TLS; `probe` repeats all probes of one with another client.
    func correct(
        _ members: inout [MemberHealth], of dialled: [DialledMember], _ target: ClusterTarget, named name: String,
        timeout: Duration, probe: (DialledMember) async -> MemberHealth
    ) async {
        var known: Set<ClusterTarget.MemberProcess> = proven.withLock { $0[name] ?? [] }.intersection(target.bothWays)
        defer { proven.withLock { [known] in $0[name] = known.isEmpty ? nil : known } }
        for process in target.bothWays {
            guard let index = members.firstIndex(where: { $0.name == process.member }) else { continue }
            var member: DialledMember = dialled[index]
            var health: MemberHealth = members[index]
            let isPlain: Bool = health.endpoint == health.plainURL
            guard isPlain ? Self.isRejection(health.status.failure) : !known.contains(process),
                let encrypted = try? finder.client(for: health.encryptedURL, of: target)
            else { continue }
            member.client = encrypted
            if isPlain { health = await probe(member) }
            guard health.status.answer != nil, let plain = try? finder.client(for: health.plainURL, of: target) else {
                continue
            }
            let failure: EvidenceFailure? = await NewConnections.attempt(plain, timeout: timeout)
            if failure == nil { known.insert(process) }
            // A member that has just ended rejects both ways.
            guard Self.isRejection(failure), (try? await encrypted.status(timeout: timeout)) != nil else { continue }
            health.acceptsOnlyTLS = true
            if isPlain {
                health.newConnectionFailure = EvidenceFailure(.other, "etcd accepts only TLS since its start")
            }
            members[index] = health
        }
    }

    /// A member that still reads its data lets a call time out, and one that asks for a user has answered.
    private static func isRejection(_ failure: EvidenceFailure?) -> Bool {
        failure?.failureClass == .unreachable || failure?.failureClass == .other
    }
}
