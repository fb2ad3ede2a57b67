import Crypto
import Members
import Model
import Hosts
import Plans
import Store

/// Reads and performs for `CertificateStage`.
struct CertificateKeeper: Sendable {
    let reader: CertificateReader
    let store: RecordStore
    let local: LocalProvider

    func facts(of cluster: EtcdCluster, at now: Timestamp) async throws -> CertificateStage.Facts {
        var facts: CertificateStage.Facts = CertificateStage.Facts()
        guard CertificateStep.isEncrypted(cluster) else { return facts }
        do {
            facts.certificates = try await reader.facts(of: cluster, at: now)
        } catch let error as CryptoError {
            throw AccessProblem(reason: "CertificatesMissing", description: "\(error)")
        }
        return facts
    }

    func perform(_ effect: CertificateEffect, for cluster: EtcdCluster, noting facts: inout CertificateStage.Facts)
        async throws
    {
        let secrets: OwnedSecrets = OwnedSecrets(store: store, cluster: cluster)
        switch effect {
        case .putSecret(let name, let texts): try await secrets.put(name, texts)
        case .removeSecret(let name): try await secrets.remove(name)
        case .give(let own, let trusted): give(own, trusted: trusted, to: cluster)
        case .findAddresses:
            if facts.certificates != nil { facts.otherPeerURLs = await planOtherPeerURLs(of: cluster) }
            facts.gateway = try await ClientEndpoints(store: store).ofGateway(
                for: cluster, trusted: facts.certificates?.trusted ?? "")
        }
    }

    func give(_ own: [String: String], trusted: String, to cluster: EtcdCluster) {
        var certificates: [String: MemberCertificates] = [:]
        for member in cluster.hostedMembers where member.usesTLS {
            guard let settings = member.settings else { continue }
            certificates[member.name] = MemberCertificates(
                own: own[member.name] ?? "",
                authorities: String(repeating: trusted, count: settings.needsSlowStart ? 500 : 1),
                trust: settings.trust,
                peerName: settings.trust.hasPrefix("own-") ? CertificateIssuer.memberName : nil)
        }
        local.processes.use(certificates, for: cluster)
    }

    /// The URLs whose ports were reserved before an error are returned with it.
    private func planOtherPeerURLs(of cluster: EtcdCluster) async -> ([String: String], (any Error)?) {
        var urls: [String: String] = [:]
        do {
            for member in cluster.status.members where CertificateStep.lacksOtherPeerURL(member, in: cluster) {
                urls[member.name] = try await local.planner.planOtherPeerURL(of: member)
            }
            return (urls, nil)
        } catch {
            return (urls, error)
        }
    }
}

extension PeerURLStage: WorkedStage {}

extension SecretRemovalStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        var facts: Facts = Facts(rootPassword: try await UserBook.read(of: cluster, parts.store)?.rootPassword)
        if removes(from: cluster, facts) {
            facts.users = try await parts.certificates.reader.book(of: cluster)?.clients.keys.sorted() ?? []
        }
        return facts
    }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Facts, with parts: ClusterParts)
        async throws
    {
        switch effect {
        case .removeSecret(let name): try await OwnedSecrets(store: parts.store, cluster: cluster).remove(name)
        case .forgetCertificates: parts.local.processes.use([:], for: cluster)
        }
    }
}

extension CertificateStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        try await parts.certificates.facts(of: cluster, at: pass.now)
    }

    static func perform(
        _ effect: CertificateEffect, for cluster: EtcdCluster, noting facts: inout Facts, with parts: ClusterParts
    ) async throws {
        try await parts.certificates.perform(effect, for: cluster, noting: &facts)
    }
}

extension LastCertificateStage: WorkedStage {
    static func perform(_: Effect, for cluster: EtcdCluster, noting _: inout Void, with parts: ClusterParts)
        async throws
    {
        let reader: CertificateReader = parts.certificates.reader
        guard let stored = try await reader.book(of: cluster) else { return }
        // The status already shows why nothing can be issued, and the present members must run nevertheless.
        let book: CertificateBook = (try? await reader.completed(stored, for: cluster, at: .now)) ?? stored
        if book != stored {
            try await OwnedSecrets(store: parts.store, cluster: cluster).put(cluster.authoritySecret, book.texts)
        }
        parts.certificates.give(book.members, trusted: book.trusted.joined(), to: cluster)
    }
}
