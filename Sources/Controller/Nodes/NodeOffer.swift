import Archive
import Etcd
import Model
import Observers
import Transport

/// Decides how far the controller uses the addresses and certificates that a node names in its sync.
///
/// Neither a certificate nor a cluster ID proves a member: a former node still has the one, and can choose the other. A
/// URL is proven if the record has it, or if an etcd at such a URL lists it for the node's member.
struct NodeOffer: Sendable {
    /// The URLs of the record.
    let known: Set<String>
    /// The client URLs of the node, as the controller would reach them.
    let advertised: [String]
    /// The files that may replace those of the controller.
    let certificates: [String: String]
    /// The target of the record with these files; it has no client certificate of the controller.
    let target: ClusterTarget
    private let member: String
    private let clusterID: String?

    init(_ request: NodeSyncRequest, to stored: ClusterTarget) {
        let known: [String] = stored.endpoints + stored.lastMembers.map(\.endpoint)
        self.known = Set(known)
        // The loopback address of a node is not that of the controller, and a password must not lose its TLS.
        advertised = Self.reachable(Array(request.node.clientURLs.prefix(4)), of: stored).filter { url in
            HostName.isOnNetwork(url: url) && known.contains { $0.prefix(5) == url.prefix(5) }
        }
        // The authority decides who gets the password, so only an administrator changes it.
        let files: [String: String] = request.certificates.filter { $0.key != "ca.crt" || stored.credentials == nil }
        certificates = files
        var offered: ClusterTarget = stored
        offered.tls?.certificateAuthority = files["ca.crt"] ?? stored.tls?.certificateAuthority
        offered.tls?.clientCertificate = files["tls.crt"]
        offered.tls?.clientKey = files["tls.key"]
        target = offered
        member = request.node.node
        clusterID = request.node.clusterID
    }

    /// Whether `target` hands over nothing that the node lacks, so that a URL may be asked without a proof.
    var mayAskUnproven: Bool { target.credentials == nil }

    /// The URLs of the node that the answers at the known URLs list for its member.
    func proven(by survey: EndpointSurvey) -> Set<String> {
        let answers: [EndpointSurvey.Answer] = survey.answers.filter { known.contains($0.url) && isOfOwnCluster($0) }
        let listed: [String] = answers.flatMap(\.members).filter { $0.name == member }.flatMap(\.clientURLs)
        return Set(advertised).intersection(Self.reachable(listed, of: target))
    }

    /// The answer of the node's own member, at an endpoint of the record if possible.
    func own(in survey: EndpointSurvey) -> EndpointSurvey.Answer? {
        let own: [EndpointSurvey.Answer] = survey.answers.filter { $0.name == member && isOfOwnCluster($0) }
        return own.first { target.endpoints.contains($0.url) } ?? own.first
    }

    private func isOfOwnCluster(_ answer: EndpointSurvey.Answer) -> Bool {
        clusterID == nil || answer.clusterID == clusterID
    }

    private static func reachable(_ urls: [String], of target: ClusterTarget) -> [String] {
        urls.compactMap { try? Endpoint(url: target.endpointMap[$0] ?? $0).url }
    }
}
