package import Model

/// The certificates of a cluster after they were brought up to date, as PEM texts; they may not be stored yet.
package struct CertificateFacts: Sendable {
    /// The values of the Secret with the authorities and all certificates.
    package var book: [String: String] = [:]
    /// The authorities that members and clients trust, and their fingerprint.
    package var trusted: String = ""
    package var trust: String = ""
    /// The certificate of each member, followed by its key.
    package var members: [String: String] = [:]
    /// The certificate of each user without a password; that of all other clients has an empty name.
    package var clients: [String: (certificate: String, key: String)] = [:]
    /// The users that had a certificate, and no longer get one.
    package var formerUsers: [String] = []
    package var authorityExpires: Timestamp?
    /// When the first certificate of a member or a client expires.
    package var expires: Timestamp?
    /// What is new, in words.
    package var news: [String] = []
    /// Why other members probably reject the certificate of a user's Secret; empty if nothing shows that.
    package var objection: String = ""

    package init() {}
}

package enum CertificateEffect: Equatable, Sendable {
    /// Creates or replaces a Secret of the cluster.
    case putSecret(String, [String: String])
    case removeSecret(String)
    /// Gives the members their certificates, by name; running ones get them with the next `run`.
    case give([String: String], trusted: String)
    /// Reserves second peer URLs, and finds the gateway of the clients (`otherPeerURLs`, `gateway`).
    case findAddresses
}

/// Keeps the certificates of a Local cluster: in a Secret for the controller, in the members' homes, and in Secrets for
/// clients.
///
/// ``CertificateStage`` takes the steps before members are started. The status names only what the step before has
/// stored. After an error the last certificates stay in use, and the status shows the problem.
package enum CertificateStep {
    package typealias Result = Step<EtcdCluster, CertificateEffect>

    /// Stores the certificates before anybody gets them.
    package static func store(_ cluster: EtcdCluster, _ facts: CertificateFacts) -> Result {
        var step = Result(cluster)
        step.effects = facts.formerUsers.map { .removeSecret(cluster.clientSecret(of: $0)) }
        step.effects.append(.putSecret(cluster.authoritySecret, facts.book))
        return step
    }

    /// Gives members and clients what they need to connect.
    ///
    /// - Parameters:
    ///   - cluster: The cluster.
    ///   - facts: The stored certificates; nil if the cluster only has users.
    ///   - rootPassword: The password of root; nil if users are not managed.
    ///   - otherPeerURLs: New URLs for the members that lack a second one, by name, and the error that ended their search.
    ///   - gateway: The URLs of the cluster's gateway, which clients use in place of the members'; empty if it has none.
    /// - Returns: The step.
    package static func distribute(
        _ cluster: EtcdCluster, _ facts: CertificateFacts?, rootPassword: String?,
        otherPeerURLs: (found: [String: String], failure: (any Error)?), gateway: [String] = []
    ) -> Result {
        var step = Result(cluster)
        let members = cluster.plannedMembers.map(\.endpoint).joined(separator: ",")
        let endpoints =
            gateway.isEmpty
            ? ["endpoints": members] : ["endpoints": gateway.joined(separator: ","), "memberEndpoints": members]
        var general = endpoints
        if let facts {
            for (index, member) in cluster.status.members.enumerated() {
                // A member that was never started trusts the present authorities.
                step.record.status.members[index].fillTrust(facts.trust)
                guard lacksOtherPeerURL(member, in: cluster), let url = otherPeerURLs.found[member.name] else {
                    continue
                }
                step.record.status.members[index].otherPeerURL = url
            }
            for index in cluster.status.learners.indices { step.record.status.learners[index].fillTrust(facts.trust) }
            step.failure = otherPeerURLs.failure
            guard step.failure == nil else { return step }
            step.effects = [.give(facts.members, trusted: facts.trusted)]
            for (user, pair) in facts.clients.sorted(by: { $0.key < $1.key }) {
                var own = endpoints
                (own["ca.crt"], own["tls.crt"], own["tls.key"]) = (facts.trusted, pair.certificate, pair.key)
                if user.isEmpty {
                    general = own
                } else {
                    step.effects.append(.putSecret(cluster.clientSecret(of: user), own))
                }
            }
            if !facts.news.isEmpty { step.normal("Certificates", facts.news.joined(separator: "; ")) }
        }
        if let rootPassword { (general["username"], general["password"]) = ("root", rootPassword) }
        step.effects.append(.putSecret(cluster.clientSecret, general))
        return step
    }

    /// Shows what was distributed.
    package static func report(_ cluster: EtcdCluster, _ facts: CertificateFacts?) -> Result {
        var (step, status) = (Result(cluster), cluster.status.tls ?? ClusterTLSStatus())
        if let facts {
            (status.trust, status.authorityExpires, status.expires) = (
                facts.trust, facts.authorityExpires, facts.expires
            )
        }
        let lacking: MemberStatus? = cluster.plannedMembers.first { member in
            member.isJoining && member.usesTLS && facts.map { $0.members[member.name] == nil } ?? false
        }
        let objection: String = lacking.map(lack(of:)) ?? facts?.objection ?? ""
        if !objection.isEmpty, objection != status.message { step.warning("CertificatesMissing", objection) }
        (status.message, status.clientSecret) = (objection, cluster.clientSecret)
        status.reason = ""
        status.memberWithoutCertificate = lacking?.name
        step.record.status.tls = status
        return step
    }

    /// The message of `status.tls` while a new member has no certificate.
    static func lack(of member: MemberStatus) -> String {
        "\(member.name) cannot get a certificate that the other members accept before the change of TLS has ended; "
            + "lower spec.size until then"
    }

    /// Shows why the certificates could not be issued, stored or distributed.
    package static func fail(_ cluster: EtcdCluster, _ error: any Error) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        var status: ClusterTLSStatus = cluster.status.tls ?? ClusterTLSStatus()
        if status.message != "\(error)" { step.warning("CertificatesMissing", "\(error)") }
        status.message = "\(error)"
        status.reason = (error as? AccessProblem)?.reason ?? ""
        status.memberWithoutCertificate = nil
        step.record.status.tls = status
        return step
    }

    // MARK: What is needed

    package static func isEncrypted(_ cluster: EtcdCluster) -> Bool {
        cluster.spec.tls != nil || cluster.hostedMembers.contains(where: \.usesTLS)
    }

    /// Whether a member will accept both ways of connecting, and has no peer URL for the second one yet.
    package static func lacksOtherPeerURL(_ member: MemberStatus, in cluster: EtcdCluster) -> Bool {
        !member.peerURL.isEmpty && member.otherPeerURL.isEmpty && !member.isMoved(toTLS: cluster.spec.tls != nil)
    }

    /// The members that need a certificate.
    package static func subjects(of cluster: EtcdCluster, _ peers: PeerSources = PeerSources()) -> [CertificateSubject]
    {
        cluster.hostedMembers.map { member in
            let urls = [member.endpoint, member.peerURL, member.otherPeerURL].filter { !$0.isEmpty }
            let addresses: [String] = urls.compactMap { MemberStatus.host(of: $0) }
            // A connection to a neighbour on loopback comes from there, whatever address the member has.
            let neighbours: [String] = cluster.hostedMembers.filter { $0.hostName == member.hostName }
                .compactMap { MemberStatus.host(of: $0.peerURL) }.filter(HostName.isLoopback)
            let hosts = addresses + peers[member] + neighbours + ["localhost"]
            // Until it serves with new settings, a member may still run with the former ones.
            let settings = member.formerSettings ?? member.settings
            let trust = settings?.tls == .off ? "" : settings?.trust ?? ""
            return CertificateSubject(
                name: member.name, hosts: Set(hosts).sorted(), trust: trust.isEmpty ? nil : trust, addresses: addresses)
        }
    }

    /// The common names of clients' certificates.
    ///
    /// etcd logs a client in by this name if it gives no password. Its JSON gateway rejects certificates with a name, so
    /// the general certificate has one only if there is no other way to log in.
    package static func clients(of cluster: EtcdCluster) -> [String: String] {
        let isRestored = cluster.status.restore?.authEnabled ?? false
        var names = ["": isRestored && cluster.spec.auth == nil ? "root" : ""]
        guard let auth = cluster.spec.auth, auth.enabled else { return names }
        for user in auth.users where user.secretRef == nil { names[user.name] = user.name }
        return names
    }
}

/// A member that needs a certificate.
package struct CertificateSubject: Sendable {
    package var name: String
    /// The hosts of its URLs, and the addresses from which it connects.
    package var hosts: [String]
    /// The fingerprint of the authorities that it trusts; nil if it runs without TLS.
    package var trust: String?
    /// The hosts of its URLs alone; no connection to it works without them.
    package var addresses: [String] = []
}
