import Crypto
import Etcd
package import Model
import Transport

/// Reads the metrics and profiles of one member, for users who get them unchanged.
///
/// The owner of a record chooses its URLs, and a member advertises any URL. So a page is returned only from a server
/// whose metrics have the ID of the member. Redirections are not followed.
package struct MemberPageSource: Sendable {
    /// How long a member may take for a page; Prometheus waits 10 s by default.
    private static let patience: Duration = .seconds(8)
    private static let cpuSeconds: Int = 5

    private let finder: MemberFinder
    private let target: ClusterTarget
    private let member: DialledMember

    package init(_ status: MemberStatus, of target: ClusterTarget, finder: MemberFinder) {
        (self.finder, self.target) = (finder, target)
        member = DialledMember(
            name: status.name, id: status.knownID, isLearner: status.role == .learner,
            endpoint: target.knownMembers.first { $0.name == status.name }?.endpoint ?? status.endpoint, peerURLs: [])
    }

    /// The name under which files of a member are stored, in at most `limit` + 9 bytes.
    ///
    /// The name of an Imported member can be any text. One that has to be changed gets a digest, so that names differ.
    package static func fileName(of member: String, limit: Int = 48) -> String {
        let safe = String(
            member.prefix(limit).map { $0.isASCII && ($0.isLetter || $0.isNumber || ".-".contains($0)) ? $0 : "_" })
        guard safe != member || safe.isEmpty || safe.hasPrefix(".") else { return member }
        return "\(Hex.encode(SHA256.hash(Array(member.utf8))).prefix(8))-\(safe)"
    }

    package func metrics() async -> MemberPageAnswer {
        await asking { member in
            let answer = await finder.metrics(of: member, target, timeout: Self.patience)
            guard let page = answer.answer else { return silence(answer.failure) }
            return MemberFinder.isPage(page, of: member) == true ? .page(page) : stranger
        }
    }

    /// Reads a profile from the client URL, or from a metrics URL: with `--listen-client-http-urls`, pprof is there.
    package func profile(_ profile: MemberProfile) async -> MemberPageAnswer {
        await asking { member in
            let path = "/debug/pprof/" + (profile == .cpu ? "profile?seconds=\(Self.cpuSeconds)" : profile.rawValue)
            let deadline = ContinuousClock.now + Self.patience
            var failure: MemberPageAnswer?
            for endpoint in [member.client?.endpoint].compactMap(\.self) + target.metricsEndpoints {
                let proof = await finder.page(
                    "/metrics", at: endpoint, timeout: max(.milliseconds(50), deadline - ContinuousClock.now))
                guard let metrics = proof.answer, MemberFinder.isPage(metrics, of: member) == true else {
                    failure = failure ?? (proof.answer == nil ? silence(proof.failure) : stranger)
                    continue
                }
                let answer = await finder.page(path, at: endpoint, timeout: Self.patience + .seconds(Self.cpuSeconds))
                // Go compresses each profile with gzip.
                if let page = answer.answer, page.starts(with: [0x1F, 0x8B]) { return .page(page) }
                guard answer.answer != nil || answer.failure == .status(404, at: path) else {
                    return silence(answer.failure)
                }
                failure = .unknown("\(member.name) serves no profiles; start etcd with --enable-pprof")
            }
            return failure ?? silence(nil)
        }
    }

    private func asking(_ read: (DialledMember) async -> MemberPageAnswer) async -> MemberPageAnswer {
        guard member.id != nil else {
            return .unavailable("the ID of \(member.name) is not known, because the member has not answered yet")
        }
        var dialled = member
        do throws(EndpointError) {
            dialled.client = try finder.client(for: member.endpoint, of: target)
        } catch {
            return .unavailable("\(member.name): \(error)")
        }
        return await read(dialled)
    }

    private var stranger: MemberPageAnswer {
        .unavailable("the server at \(member.endpoint) is not \(member.name): its metrics lack the member's ID")
    }

    private func silence(_ failure: EvidenceFailure?) -> MemberPageAnswer {
        .unavailable("\(member.name) at \(member.endpoint) did not send the page (\(failure?.message ?? "no answer"))")
    }
}
