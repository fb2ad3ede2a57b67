import Model

@testable import Plans

/// What `CertificateReader` issues and what members get; an authority is a name, and nothing expires.
final class CertificateModel {
    /// What the Secret with the authorities contains.
    struct Book: Equatable {
        var authority: String
        var former: [String] = []

        var trusted: [String] { [authority] + former }
    }

    private unowned let controller: ControllerModel
    /// What the members of each cluster get with their next order, by its uid.
    private var given: [String: Certificate] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.onKill { [unowned self] in given = [:] }
    }

    func book(of cluster: EtcdCluster) -> Book? {
        let texts = OwnedSecrets(of: cluster, in: controller.store)[cluster.authoritySecret]
        guard let trusted = texts?["trusted"].map(Certificate.authorities(in:)), let own = trusted.first else {
            return nil
        }
        return Book(authority: own, former: Array(trusted.dropFirst()))
    }

    func write(_ book: Book, of cluster: EtcdCluster) {
        OwnedSecrets(of: cluster, in: controller.store).put(cluster.authoritySecret, facts(book, of: cluster).book)
    }

    func certificate(forMembersOf cluster: EtcdCluster) -> Certificate? { given[cluster.metadata.uid] }

    func forget(_ cluster: EtcdCluster) { given[cluster.metadata.uid] = nil }

    fileprivate func give(_ own: String?, trusted: String, to cluster: EtcdCluster) {
        given[cluster.metadata.uid] = own.map { Certificate(issuer: $0, trusted: Certificate.authorities(in: trusted)) }
    }

    fileprivate func facts(_ book: Book, of cluster: EtcdCluster) -> CertificateFacts {
        var facts = CertificateFacts()
        facts.trusted = book.trusted.joined(separator: ",")
        facts.trust = facts.trusted
        facts.book = ["trusted": facts.trusted]
        for member in cluster.hostedMembers { facts.members[member.name] = book.authority }
        // The common name stands in place of the key.
        facts.clients = CertificateStep.clients(of: cluster).mapValues { (certificate: book.authority, key: $0) }
        return facts
    }
}

extension PeerURLStage: ModelledStage {}

extension SecretRemovalStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        Facts(rootPassword: controller.users.book(of: cluster)?.rootPassword)
    }

    static func perform(
        _ effect: Effect, for cluster: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel
    ) throws {
        switch effect {
        case .removeSecret(let name):
            OwnedSecrets(of: cluster, in: controller.store).remove(name)
            try controller.mayBeKilled()
        case .forgetCertificates: controller.certificates.forget(cluster)
        }
    }
}

extension CertificateStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) throws -> Facts {
        var facts = Facts()
        guard CertificateStep.isEncrypted(cluster) else { return facts }
        if let name = cluster.spec.tls?.secretRef?.name {
            throw AccessProblem(reason: "SecretMissing", description: "Secret \"\(name)\" does not exist")
        }
        let book =
            controller.certificates.book(of: cluster)
            ?? CertificateModel.Book(authority: "authority-\(controller.life.serialNumber())")
        facts.certificates = controller.certificates.facts(book, of: cluster)
        return facts
    }

    static func perform(
        _ effect: CertificateEffect, for cluster: EtcdCluster, noting facts: inout Facts, _ controller: ControllerModel
    ) throws {
        let secrets = OwnedSecrets(of: cluster, in: controller.store)
        switch effect {
        case .putSecret(let name, let texts): if secrets.put(name, texts) { try controller.mayBeKilled() }
        case .removeSecret(let name):
            secrets.remove(name)
            try controller.mayBeKilled()
        case .give(let own, let trusted): controller.certificates.give(own.values.min(), trusted: trusted, to: cluster)
        case .findAddresses:
            facts.gateway =
                EtcdGateway.forClients(of: cluster, among: controller.store.gateways.all)?.status.endpoints ?? []
            guard facts.certificates != nil else { return }
            do {
                for member in cluster.status.members where CertificateStep.lacksOtherPeerURL(member, in: cluster) {
                    facts.otherPeerURLs.found[member.name] = try controller.members.planOtherPeerURL(of: member)
                }
            } catch {
                facts.otherPeerURLs.failure = error
            }
        }
    }

    static func isRoutine(_: CertificateEffect) -> Bool { true }
}

extension LastCertificateStage: ModelledStage {
    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Void, _ controller: ControllerModel)
    {
        switch effect {
        case .giveStored:
            guard let book = controller.certificates.book(of: cluster) else { return }
            controller.certificates.give(book.authority, trusted: book.trusted.joined(separator: ","), to: cluster)
        }
    }
}
