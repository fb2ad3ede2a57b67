import Inspectors
package import Model

/// The conditions and findings of a gateway whose instances were just asked.
struct GatewayVerdict {
    let gateway: EtcdGateway
    let facts: GatewayFacts
    let now: Timestamp

    private var instances: [GatewayInstanceStatus] { gateway.status.instances }
    private var cluster: EtcdCluster? { facts.clusters[gateway.clusterName] }

    /// Whether clients get answers at one address at least.
    var available: Condition {
        let serving = instances.count { $0.phase == .serving }
        if serving > 0 {
            let message =
                "\(serving) of \(instances.count.counted("instance serves", "instances serve")) \(gateway.clusterName)"
            return Condition(.available, .true, reason: "Serving", message: message)
        }
        if instances.contains(where: { $0.phase == .unknown }) {
            return Condition(.available, .unknown, reason: "HostSilent", message: troubles)
        }
        let message = instances.isEmpty ? "the gateway has no instance" : troubles
        return Condition(.available, .false, reason: "NoInstanceServes", message: message)
    }

    /// Whether the instances run where they should; nil while that cannot be judged.
    var placed: Condition? {
        guard let placer = GatewayPlacer(gateway, facts, now: now) else { return nil }
        if placer.needsInstance {
            let leaving = gateway.stayingInstances.compactMap { instance in
                placer.reasonToLeave(instance).map { "\(instance.name) must move, because \($0); " }
            }
            return Condition(.placed, .false, reason: "NoMachineFits", message: leaving.joined() + placer.refusal)
        }
        let hosts = gateway.stayingInstances.map(\.host)
        if let drained = facts.hosts.first(where: { $0.isDrained && hosts.contains($0.name) }) {
            return Condition(
                .placed, .false, reason: "MachineDrained",
                message: "an instance stays on the drained machine \(drained.name), because clients know its address; "
                    + "to move it, set spec.placement.replaceAfter")
        }
        guard let shared = hosts.first(where: { name in hosts.count { $0 == name } > 1 }) else {
            return Condition(.placed, .true, reason: "Spread", message: "each instance runs on a machine of its own")
        }
        return Condition(.placed, .false, reason: "MachineShared", message: "machine \(shared) runs several instances")
    }

    /// Whether the gateway serves as its spec says.
    var ready: Condition {
        func unmet(_ reason: String, _ message: String) -> Condition {
            Condition(.ready, .false, reason: reason, message: message)
        }
        if gateway.metadata.deletionTimestamp != nil {
            return unmet("Deleting", instances.isEmpty ? "all instances have ended" : "not removed yet: \(troubles)")
        }
        if let obstacle { return unmet(obstacle.reason, obstacle.description) }
        if cluster?.status.phase == .hibernated {
            return unmet("ClusterHibernated", "cluster \(gateway.clusterName) is hibernated; the addresses stay")
        }
        if let retirement = cluster?.status.retirement, retirement.isAtRest {
            return unmet("ClusterRetired", "cluster \(gateway.clusterName) is retired: \(retirement.summary)")
        }
        if let placed, placed.reason == "NoMachineFits" {
            // After the start of a controller, a host that fits may answer in a moment.
            let isEarly = facts.hosts.contains(where: \.isExpected) && instances.allSatisfy { $0.phase == .serving }
            return unmet(isEarly ? "Progressing" : placed.reason, placed.message)
        }
        let phases = instances.map(\.phase)
        if phases.contains(.failed) { return unmet("InstanceFailed", troubles) }
        if instances.contains(where: { $0.phase == .noLeader && !$0.startTime.isRecent(now) }) {
            return unmet("NoLeader", troubles + (avoidance.map { "; \($0)" } ?? ""))
        }
        if phases.contains(.unknown) { return Condition(.ready, .unknown, reason: "HostSilent", message: troubles) }
        guard phases == Array(repeating: .serving, count: gateway.spec.replicas) else {
            return unmet("Progressing", troubles.isEmpty ? "instances are added or removed" : troubles)
        }
        let message = "clients reach \(gateway.clusterName) at \(gateway.status.endpoints.joined(separator: ","))"
        return Condition(.ready, .true, reason: "Serving", message: ([message] + notes).joined(separator: "; "))
    }

    /// Why the instances do not get the configuration that the spec asks for.
    private var obstacle: AccessProblem? {
        if let problem = facts.obstacle(to: gateway.clusterName, isNew: gateway.status.route == nil) ?? facts.problem {
            return problem
        }
        let wanted = gateway.spec.clusterRef.name
        guard wanted != gateway.clusterName, !isOutdated else { return nil }
        let problem = facts.obstacle(to: wanted, isNew: true)
        return AccessProblem(
            reason: "NotSwitched",
            description: "the gateway still serves \(gateway.clusterName): "
                + (problem?.description ?? "a migration is in its cut-over"))
    }

    /// Whether the spec names a cluster that the gateway has left.
    private var isOutdated: Bool {
        gateway.status.route?.formerClusters.contains(gateway.spec.clusterRef.name) ?? false
    }

    private var avoidance: String? {
        guard let avoided = cluster?.status.outvotedMembers, !avoided.isEmpty else { return nil }
        return "the gateway avoids \(avoided.map(\.name).listed), whose data differs from that of the majority"
    }

    private var notes: [String] {
        var notes: [String] = []
        if isOutdated {
            notes.append("spec.clusterRef is ignored, because the gateway has left \(gateway.spec.clusterRef.name)")
        }
        if let avoidance { notes.append(avoidance) }
        if let users = facts.front?.onlyUsers {
            notes.append(
                "the members accept only clients with the common name \(users.joined(separator: " or ")); "
                    + "for others, see spec.tls.clientSecretRefs")
        }
        return notes
    }

    /// What is wrong with each instance.
    private var troubles: String {
        instances.filter { $0.phase != .serving }.map { instance in
            "\(instance.name): \(instance.message.isEmpty ? "it has not started yet" : instance.message)"
        }.joined(separator: "; ")
    }

    // MARK: Findings

    var findings: [Finding] { [stateFinding, expiryFinding, plainFinding, trustFinding].compactMap(\.self) }

    private var name: String { gateway.metadata.name }
    private var inspection: Remedy {
        let describe = gateway.metadata.command("describe eg \(name)")
        guard !instances.isEmpty else { return "Run \(describe) for its conditions and events." }
        return """
            Run \(describe) for its instances and events, and \
            \(gateway.metadata.command("logs \(gateway.clusterName) --gateway \(name)")) for their logs.
            """
    }

    private var stateFinding: Finding? {
        let ready = ready
        let hasServed = instances.contains { $0.startTime != nil }
        // The cluster's own findings explain a cluster that does not serve.
        let isExplained =
            ["Serving", "Progressing", "ClusterHibernated", "ClusterNotReady"].contains(ready.reason)
            || ready.reason == "NoLeader" && cluster?.status.phase == .quorumLost
            || ready.reason == "Deleting" && instances.isEmpty
        guard !isExplained else { return nil }
        if ready.reason == "Deleting" {
            return Finding(.gatewayDegraded, .warning, "gateway \(name) is \(ready.message)", remedy: lostHost)
        }
        if available.status == .false, hasServed {
            return Finding(
                .gatewayDown, .critical, "no instance of gateway \(name) serves: \(ready.message)", remedy: inspection)
        }
        guard ready.status == .unknown else {
            return Finding(.gatewayDegraded, .warning, "gateway \(name): \(ready.message)", remedy: inspection)
        }
        return Finding(
            .gatewayUnknown, available.status == .true ? .warning : .critical,
            "the state of gateway \(name) is unknown: \(ready.message)", remedy: lostHost)
    }

    private var lostHost: Remedy {
        guard let host = instances.first(where: { $0.phase == .unknown })?.host else { return inspection }
        return """
            Check machine \(host). If it is lost, run `lodestone host drain \(shell: host)` and \
            `lodestone host remove \(shell: host)`.
            """
    }

    private var expiryFinding: Finding? {
        guard let end = gateway.status.certificateExpires, end - now < .seconds(30 * 86_400) else { return nil }
        return Finding(
            .gatewayCertificateExpires, end - now < .seconds(7 * 86_400) ? .critical : .warning,
            "a certificate of gateway \(name) \(end <= now ? "expired" : "expires") at \(end)",
            remedy: "Renew the certificates in the Secrets that spec.tls of the gateway and of its cluster name.")
    }

    private var plainFinding: Finding? {
        guard facts.front?.hasTLS == false, let cluster,
            instances.contains(where: { !HostName.isLoopback($0.address) }),
            cluster.gatewayMembers.allSatisfy({ $0.endpoint.hasPrefix("https://") })
        else { return nil }
        return Finding(
            .gatewayDegraded, .warning,
            "gateway \(name) serves without TLS on the network, although its cluster has TLS",
            remedy: """
                Prepare the clients for TLS, then run \(cluster.metadata.command("edit ec \(cluster.metadata.name)")) \
                and set spec.tls.automatic to true.
                """)
    }

    /// Former authorities stay until a user ends them, because only the user knows when all clients have moved.
    private var trustFinding: Finding? {
        guard let front = facts.front, front.trustsFormerCluster else { return nil }
        let present = gateway.clusterName
        let ends = facts.migrations.filter { $0.spec.destinationRef.name == present }.compactMap(\.status.rollbackUntil)
        let isEarly = (ends + [(gateway.route?.time ?? now) + .seconds(86_400)]).contains { now < $0 }
        let severity: Severity = isEarly ? .info : .warning
        if let cluster, !cluster.offersTLS {
            return Finding(
                .gatewayDegraded, severity,
                "gateway \(name) still requires the certificates of a former cluster, but \(present) has no TLS, so a "
                    + "certificate logs no user in",
                remedy: """
                    Turn TLS on at \(present). Or prepare all clients to connect without TLS, then run \
                    \(gateway.acceptance(ofAuthorityOf: present)).
                    """)
        }
        return Finding(
            .gatewayDegraded, severity,
            front.verifiesClients
                ? "gateway \(name) still trusts the certificate authority of a former cluster; its certificates count "
                    + "as users of \(present)"
                : "gateway \(name) still accepts clients without a certificate, although \(present) requires one",
            remedy: """
                Give all clients a certificate of \(present), and let them trust its authority too. Then run \
                \(gateway.acceptance(ofAuthorityOf: present)).
                """)
    }
}

extension Finding {
    /// Creates the finding about instances of gateways that no record lists.
    package init(orphanGateways keys: [String], on host: String) {
        self.init(
            .orphanGateways, .warning,
            "no record exists for these gateway instances on machine \"\(host)\": \(keys.joined(separator: ", ")). "
                + "They still serve, but follow no change of members and no migration",
            remedy: """
                Restore the controller's record store. If they are not needed, delete the directories with these \
                names from members/.gateways in the machine's data directory, and stop the processes that name them.
                """)
    }
}

extension EtcdGateway {
    /// The command after which the gateway trusts only the clients of a cluster.
    func acceptance(ofAuthorityOf cluster: String) -> ShellCommand {
        metadata.command("annotate eg \(metadata.name) \(Self.acceptedAuthority)=\(cluster) --overwrite")
    }
}
