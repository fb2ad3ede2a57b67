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

/// Stores the certificates, gives them to members and clients, and shows them; or removes what is no longer needed.
package enum CertificateStage: ClusterStage {
    package struct Facts: RoundFacts {
        package var done: [CertificateEffect] = []
        /// Nil if users are not managed.
        package var rootPassword: String?
        /// Nil if the cluster needs none.
        package var certificates: CertificateFacts?
        /// The users that have a certificate; they are read only if the cluster has neither TLS nor users any more.
        package var users: [String] = []
        /// New URLs for the members that lack a second one, by name, and the error that ended their search.
        package var otherPeerURLs: (found: [String: String], failure: (any Error)?) = ([:], nil)
        /// The URLs of the cluster's gateway; empty if it has none.
        package var gateway: [String] = []

        package init() {}
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in _: inout ClusterPass) -> Step<
        EtcdCluster, CertificateEffect
    > {
        var step: Step<EtcdCluster, CertificateEffect> = Step(cluster)
        guard facts.certificates != nil || facts.rootPassword != nil else {
            return cluster.status.tls == nil ? step : CertificateStep.clear(cluster, users: facts.users)
        }
        switch facts.done.last {
        case nil:
            if let certificates = facts.certificates { step = CertificateStep.store(cluster, certificates) }
            step.effects.append(.findAddresses)
        case .findAddresses?:
            step = CertificateStep.distribute(
                cluster, facts.certificates, rootPassword: facts.rootPassword, otherPeerURLs: facts.otherPeerURLs,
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
