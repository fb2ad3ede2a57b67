package import Model

/// Corrects what the end of a change of TLS leaves: second URLs, and the annotation that shortened the wait.
package enum PeerURLStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in _: inout ClusterPass) -> Step<
        EtcdCluster, MemberEffect
    > {
        var step: Step<EtcdCluster, MemberEffect> = Step(cluster)
        for (index, member) in cluster.status.members.enumerated() {
            if member.endpoint.hasPrefix("https://"), member.settings?.tls == .off, member.formerSettings == nil {
                step.record.status.members[index].settings?.tls = .required  // An adopted member.
            }
            guard !member.otherPeerURL.isEmpty, member.formerSettings == nil,
                member.isMoved(toTLS: cluster.spec.tls != nil), member.settings?.tls != .optional
            else { continue }
            step.effects.append(.releaseOtherPeerURL(member))
            step.record.status.members[index].otherPeerURL = ""
        }
        let end: MemberTLS = cluster.spec.tls == nil ? .off : .required
        if step.record.plannedMembers.allSatisfy({ $0.settings?.tls == end && $0.otherPeerURL.isEmpty }) {
            step.record.metadata.annotations[EtcdCluster.dropOldClients] = nil
        }
        return step
    }
}

/// Removes the Secrets of a cluster that has neither TLS nor users any more.
package enum SecretRemovalStage: ClusterStage {
    package struct Facts {
        /// Nil if users are not managed.
        package let rootPassword: String?
        /// The users that have a certificate; they are read only if the Secrets are removed.
        package var users: [String] = []

        package init(rootPassword: String?) { self.rootPassword = rootPassword }
    }

    package enum Effect: Equatable, Sendable {
        case removeSecret(String)
        /// Drops the members' certificates from memory.
        case forgetCertificates
    }

    package static func removes(from cluster: EtcdCluster, _ facts: Facts) -> Bool {
        cluster.status.tls != nil && facts.rootPassword == nil && !CertificateStep.isEncrypted(cluster)
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        pass.rootPassword = facts.rootPassword
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        guard removes(from: cluster, facts) else { return step }
        let secrets: [String] =
            facts.users.map(cluster.clientSecret(of:)) + [cluster.clientSecret, cluster.authoritySecret]
        step.effects = secrets.map(Effect.removeSecret) + [.forgetCertificates]
        step.record.status.tls = nil
        step.countsIfEffectFails = false
        return step
    }
}

/// Stores the certificates, gives them to members and clients, and shows them.
package enum CertificateStage: ClusterStage {
    package struct Facts: RoundFacts {
        package var done: [CertificateEffect] = []
        /// Nil if the cluster needs none.
        package var certificates: CertificateFacts?
        /// New URLs for the members that lack a second one, by name, and the error that ended their search.
        package var otherPeerURLs: (found: [String: String], failure: (any Error)?) = ([:], nil)
        /// The URLs of the cluster's gateway; empty if it has none.
        package var gateway: [String] = []

        package init() {}
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, CertificateEffect
    > {
        var step: Step<EtcdCluster, CertificateEffect> = Step(cluster)
        guard facts.certificates != nil || pass.rootPassword != nil else { return step }
        switch facts.done.last {
        case nil:
            if let certificates = facts.certificates { step = CertificateStep.store(cluster, certificates) }
            step.effects.append(.findAddresses)
        case .findAddresses?:
            step = CertificateStep.distribute(
                cluster, facts.certificates, rootPassword: pass.rootPassword, otherPeerURLs: facts.otherPeerURLs,
                gateway: facts.gateway)
        case _?: return CertificateStep.report(cluster, facts.certificates)
        }
        step.isAskedAgain = true
        return step
    }

    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        guard error is AccessProblem else { return Step(cluster, failing: error) }
        pass.lacksCertificates = true
        return CertificateStep.fail(cluster, error)
    }
}

/// Lets the members run, and restart, with the stored certificates while they cannot get new ones.
package enum LastCertificateStage: ClusterStage {
    package enum Effect: Sendable {
        case giveStored
    }

    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<EtcdCluster, Effect> {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        if pass.lacksCertificates { step.effects = [.giveStored] }
        return step
    }
}
