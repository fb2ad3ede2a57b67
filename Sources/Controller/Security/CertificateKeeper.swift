import ControllerRuntime
import Crypto
import Members
import Model
import Hosts
import Plans
import Store

/// Takes the steps of `CertificateStep` in their order, and performs their effects.
struct CertificateKeeper: EffectExecutor {
    let reader: CertificateReader
    let store: RecordStore
    let local: LocalProvider
    let events: EventRecorder

    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) async throws {
        try await take(CertificateStep.settle(cluster), &cluster)
        let password = try await UserBook.read(of: cluster, store)?.rootPassword
        let isEncrypted = CertificateStep.isEncrypted(cluster)
        guard isEncrypted || password != nil else {
            guard cluster.status.tls != nil else { return }
            let users = try await reader.book(of: cluster)?.clients.keys.sorted() ?? []
            try await take(CertificateStep.clear(cluster, users: users), &cluster)
            return try await take(CertificateStep.cleared(cluster), &cluster)
        }
        do {
            let facts = isEncrypted ? try await reader.facts(of: cluster, at: now) : nil
            if let facts { try await take(CertificateStep.store(cluster, facts), &cluster) }
            let urls = isEncrypted ? await planOtherPeerURLs(of: cluster) : ([:], nil)
            let gateway = try await ClientEndpoints(store: store).ofGateway(for: cluster, trusted: facts?.trusted ?? "")
            let step = CertificateStep.distribute(
                cluster, facts, rootPassword: password, otherPeerURLs: urls, gateway: gateway)
            try await take(step, &cluster)
            try await take(CertificateStep.report(cluster, facts), &cluster)
        } catch  where error is AccessProblem || error is CryptoError {
            try await take(CertificateStep.fail(cluster, error), &cluster)
            // The members run, and are restarted, with what they have.
            guard let book = try await reader.book(of: cluster) else { return }
            try await perform(.give(book.members, trusted: book.trusted.joined()), for: cluster)
        }
    }

    func perform(_ effect: CertificateEffect, for cluster: EtcdCluster) async throws {
        let secrets = OwnedSecrets(store: store, cluster: cluster)
        switch effect {
        case .putSecret(let name, let texts): try await secrets.put(name, texts)
        case .removeSecret(let name): try await secrets.remove(name)
        case .members(let effect): try await local.executor.perform(effect, for: cluster)
        case .forget: local.processes.use([:], for: cluster)
        case .give(let own, let trusted):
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
    }

    private func take(_ step: CertificateStep.Result, _ cluster: inout EtcdCluster) async throws {
        _ = try await take(step, &cluster, events: events)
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
