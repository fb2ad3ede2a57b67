import ControllerRuntime
import Crypto
import Etcd
import Glibc
import Members
import Model
import Nodes
import Observers
import Plans

/// Keeps the certificates of a Local cluster: in a Secret for the controller, in the members' homes, and in a Secret for
/// clients.
struct CertificateKeeper {
    let services: ControllerServices

    /// Takes the next step, before members are started.
    ///
    /// After an error the last certificates stay in use, and the status shows the problem.
    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) async throws {
        await settle(&cluster)
        let isEncrypted = cluster.spec.tls != nil || cluster.plannedMembers.contains { $0.usesTLS }
        let login = try await UserBook.read(of: cluster, services.store)?.login
        guard isEncrypted || login != nil else {
            if cluster.status.tls != nil { try await clear(&cluster) }
            return
        }
        do {
            try await keep(&cluster, login, isEncrypted, at: now)
        } catch  where error is AccessProblem || error is CryptoError {
            var status = cluster.status.tls ?? ClusterTLSStatus()
            let isNews = status.message != "\(error)"
            status.message = "\(error)"
            cluster.status.tls = status
            if isNews { services.events.warning(cluster, "CertificatesMissing", status.message) }
            // The members run, and are restarted, with what they have.
            guard let book = try await read(cluster) else { return }
            await give(book, to: cluster)
        }
    }

    private func keep(
        _ cluster: inout EtcdCluster, _ login: EtcdCredentials?, _ isEncrypted: Bool, at now: Timestamp
    ) async throws {
        let secrets = OwnedSecrets(store: services.store, cluster: cluster)
        var status = cluster.status.tls ?? ClusterTLSStatus()
        var objection = ""
        var texts = ["endpoints": cluster.plannedMembers.map(\.endpoint).joined(separator: ",")]
        if let login { (texts["username"], texts["password"]) = (login.user, login.password) }
        if isEncrypted {
            var book = try await read(cluster) ?? CertificateBook()
            let peers = await PeerSources(of: cluster, services.store)
            let issuer = CertificateIssuer(
                source: try await source(of: cluster), members: subjects(of: cluster, peers),
                clients: clients(of: cluster),
                organization: String(cluster.metadata.name.prefix(64)), lifetimes: CertificateSchedule.lifetimes,
                now: now)
            if case .supplied(_, let own) = issuer.source {
                objection = peers.objection(to: own.certificatePEM, of: cluster.plannedMembers) ?? ""
            }
            // The first certificates of a restored cluster are issued before its data shows that it needs a user.
            if issuer.source == .own, issuer.clients[""] == "root", let general = book.clients[""],
                try !Certificate(pem: general.certificatePEM).subject.contains("CN=root")
            {
                book.clients[""] = nil
            }
            let former = Set(book.clients.keys)
            let news = try issuer.update(&book)
            for user in former.subtracting(book.clients.keys) {
                try await secrets.remove(cluster.clientSecret(of: user))
            }
            try await secrets.put(cluster.authoritySecret, book.texts)
            for index in cluster.status.members.indices where cluster.status.members[index].usesTLS {
                // A member that was never started trusts the present authorities.
                guard cluster.status.members[index].settings?.trust.isEmpty ?? false else { continue }
                cluster.status.members[index].settings?.trust = book.trust
            }
            try await second(&cluster)
            await give(book, to: cluster)
            for (user, certificate) in book.clients {
                var own = texts
                own["ca.crt"] = book.trusted.joined()
                own["tls.crt"] = certificate.certificatePEM
                own["tls.key"] = certificate.privateKeyPEM
                if user.isEmpty {
                    texts = own
                } else {
                    (own["username"], own["password"]) = (nil, nil)
                    try await secrets.put(cluster.clientSecret(of: user), own)
                }
            }
            status.trust = book.trust
            status.authorityExpires = book.authority?.expires
            status.expires = (book.members.values.map { $0 } + book.clients.values.map(\.certificatePEM))
                .compactMap { Timestamp(endOf: $0) }.min()
            if !news.isEmpty { services.events.normal(cluster, "Certificates", news.joined(separator: "; ")) }
        }
        try await secrets.put(cluster.clientSecret, texts)
        if !objection.isEmpty, objection != status.message {
            services.events.warning(cluster, "CertificatesMissing", objection)
        }
        status.message = objection
        status.clientSecret = cluster.clientSecret
        cluster.status.tls = status
    }

    private func read(_ cluster: EtcdCluster) async throws -> CertificateBook? {
        let secrets = OwnedSecrets(store: services.store, cluster: cluster)
        if let secret = try await secrets.find(cluster.authoritySecret) { return CertificateBook(secret) }
        guard let client = try await secrets.find(cluster.clientSecret), let trusted = client.text("ca.crt") else {
            return nil
        }
        // A person deleted the Secret: a new authority replaces the old one, which stays trusted meanwhile.
        var book = CertificateBook()
        book.trusted = PEM.certificates(trusted)
        if let certificate = client.text("tls.crt"), let key = client.text("tls.key") {
            book.clients[""] = IssuedCertificate(certificatePEM: certificate, privateKeyPEM: key)
        }
        return book
    }

    private func clear(_ cluster: inout EtcdCluster) async throws {
        let secrets = OwnedSecrets(store: services.store, cluster: cluster)
        let users = try await read(cluster)?.clients.keys.map { $0 } ?? []
        for name in users.map(cluster.clientSecret(of:)) + [cluster.clientSecret, cluster.authoritySecret] {
            try await secrets.remove(name)
        }
        services.local.processes.use([:], for: cluster)
        cluster.status.tls = nil
    }

    // MARK: Sources

    private func source(of cluster: EtcdCluster) async throws -> CertificateIssuer.Source {
        guard let tls = cluster.spec.tls else { return .unchanged }
        guard let reference = tls.secretRef else { return .own }
        func problem(_ reason: String, _ text: String) -> AccessProblem {
            AccessProblem(
                reason: reason,
                description: "spec.tls.secretRef: Secret \"\(reference.name)\" in namespace "
                    + "\"\(cluster.metadata.namespace)\" \(text)")
        }
        guard let secret = try await services.access.secrets(of: cluster).find(reference.name) else {
            throw problem("SecretMissing", "does not exist; create it")
        }
        guard let authorities = secret.text("ca.crt"), let own = secret.text("tls.crt"),
            let key = secret.text("tls.key")
        else { throw problem("SecretIncomplete", "needs ca.crt, tls.crt and tls.key, because members use them") }
        let texts = SuppliedCredentials(
            authority: ("ca.crt", authorities), certificate: ("tls.crt", own), key: ("tls.key", key))
        if let reason = texts.problem { throw problem("SecretInvalid", "cannot be used: \(reason)") }
        let certificate = try Certificate(pem: own)
        let hosts = Set(subjects(of: cluster).flatMap(\.hosts)).subtracting(["localhost"])
        for host in hosts.sorted() where try !certificate.covers(host: host) {
            throw problem(
                "SecretInvalid",
                "cannot be used: tls.crt is not valid for \(host); issue it with this subject alternative name")
        }
        guard try certificate.servesMembers() else {
            throw problem(
                "SecretInvalid",
                "cannot be used: tls.crt must allow serverAuth and clientAuth, because members also connect to each "
                    + "other with it")
        }
        return .supplied(
            authorities: PEM.certificates(authorities), IssuedCertificate(certificatePEM: own, privateKeyPEM: key))
    }

    private func subjects(of cluster: EtcdCluster, _ peers: PeerSources = PeerSources()) -> [CertificateIssuer.Subject]
    {
        cluster.plannedMembers.map { member in
            let urls = [member.endpoint, member.peerURL, member.otherPeerURL].filter { !$0.isEmpty }
            let hosts = urls.compactMap { MemberStatus.host(of: $0) } + peers[member] + ["localhost"]
            // Until it serves with new settings, a member may still run with the former ones.
            let settings = member.formerSettings ?? member.settings
            let trust = settings?.tls == .off ? "" : settings?.trust ?? ""
            return CertificateIssuer.Subject(
                name: member.name, hosts: Set(hosts).sorted(), trust: trust.isEmpty ? nil : trust)
        }
    }

    /// The common names of clients' certificates.
    ///
    /// etcd logs a client in by this name if it gives no password. Its JSON gateway rejects certificates with a name, so
    /// the general certificate has one only if there is no other way to log in.
    private func clients(of cluster: EtcdCluster) -> [String: String] {
        let isRestored = cluster.status.restore?.authEnabled ?? false
        var names = ["": isRestored && cluster.spec.auth == nil ? "root" : ""]
        guard let auth = cluster.spec.auth, auth.enabled else { return names }
        for user in auth.users where user.secretRef == nil { names[user.name] = user.name }
        return names
    }

    // MARK: Members

    private func give(_ book: CertificateBook, to cluster: EtcdCluster) async {
        let trusted = book.trusted.joined()
        var certificates: [String: MemberCertificates] = [:]
        for member in cluster.plannedMembers where member.usesTLS {
            guard let settings = member.settings else { continue }
            certificates[member.name] = MemberCertificates(
                own: book.members[member.name] ?? "",
                authorities: String(repeating: trusted, count: settings.needsSlowStart ? 500 : 1),
                trust: settings.trust,
                peerName: settings.trust.hasPrefix("own-") ? CertificateIssuer.memberName : nil)
        }
        services.local.processes.use(certificates, for: cluster)
    }

    /// Plans the second peer URL of members that will accept both ways.
    private func second(_ cluster: inout EtcdCluster) async throws {
        for index in cluster.status.members.indices {
            let member = cluster.status.members[index]
            guard !member.peerURL.isEmpty, member.otherPeerURL.isEmpty, !member.isMoved(toTLS: cluster.spec.tls != nil)
            else { continue }
            cluster.status.members[index].otherPeerURL = try await services.local.planner.planOtherPeerURL(of: member)
        }
    }

    /// Corrects what the end of a change leaves: second URLs, and the annotation that shortened the wait.
    private func settle(_ cluster: inout EtcdCluster) async {
        for index in cluster.status.members.indices {
            let member = cluster.status.members[index]
            if member.endpoint.hasPrefix("https://"), member.settings?.tls == .off, member.formerSettings == nil {
                cluster.status.members[index].settings?.tls = .required  // An adopted member.
            }
            guard !member.otherPeerURL.isEmpty, member.formerSettings == nil,
                member.isMoved(toTLS: cluster.spec.tls != nil), member.settings?.tls != .optional
            else { continue }
            try? await services.local.executor.perform(.releaseOtherPeerURL(member), for: cluster)
            cluster.status.members[index].otherPeerURL = ""
        }
        let end: MemberTLS = cluster.spec.tls == nil ? .off : .required
        if cluster.plannedMembers.allSatisfy({ $0.settings?.tls == end && $0.otherPeerURL.isEmpty }) {
            cluster.metadata.annotations[EtcdCluster.dropOldClients] = nil
        }
    }
}

extension CertificateSchedule {
    /// The lifetimes; tests shorten them with a number of seconds for certificates.
    static let lifetimes: Lifetimes = {
        guard let text = getenv("LODESTONE_TEST_CERTIFICATE_SECONDS").map({ String(cString: $0) }),
            let seconds = Int64(text), seconds > 0
        else { return Lifetimes() }
        return Lifetimes(
            authority: .seconds(seconds * 4), certificate: .seconds(seconds), overlap: .seconds(seconds / 2))
    }()
}
