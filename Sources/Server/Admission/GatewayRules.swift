import Model
import Plans
import Store

struct GatewayRules {
    let store: RecordStore

    /// The problems of a switch that a user asks for with the annotation.
    static func problems(_ new: EtcdGateway, replacing old: EtcdGateway?) -> [FieldProblem] {
        guard let old, let text = new.metadata.annotations[GatewayRoute.key],
            text != old.metadata.annotations[GatewayRoute.key]
        else { return [] }
        // An old annotation has no effect, so that a saved record can be applied again.
        if let asked = GatewayRoute(annotation: text), asked.epoch <= (old.route?.epoch ?? 0) + 1 { return [] }
        return [
            FieldProblem(
                FieldPath("metadata.annotations").appending(GatewayRoute.key), .invalid,
                "is not the next route; to switch the gateway, run \(switchCommand(old, to: new.spec.clusterRef.name))")
        ]
    }

    /// Warnings about a gateway that may be written.
    func warnings(_ gateway: EtcdGateway) async -> [String] {
        let (metadata, wanted) = (gateway.metadata, gateway.spec.clusterRef.name)
        var warnings: [String] = []
        // If the store does not answer, the write that follows reports it.
        if var stored = try? await ProposedSet.stored(
            EtcdGateway.self, named: metadata.name, in: metadata.namespace, of: store)
        {
            stored.metadata.annotations.merge(metadata.annotations) { $1 }
            if let route = stored.route, route.formerClusters.contains(wanted) {
                warnings.append(
                    "spec.clusterRef: \"\(wanted)\" is ignored, because the gateway has left it and serves "
                        + "\"\(route.cluster)\"; correct the manifest. To send the clients back to the data of "
                        + "\(wanted), run \(Self.switchCommand(stored, to: wanted))")
            }
        }
        let tls = gateway.spec.tls
        let references =
            [("secretRef", tls?.secretRef), ("clientCASecretRef", tls?.clientCASecretRef)]
            + (tls?.clientSecretRefs ?? []).map { ("clientSecretRefs", Optional($0)) }
        for case (let field, let reference?) in references {
            do throws(StoreError) {
                guard try await store.find(Secret.self, named: reference.name, in: metadata.namespace) == nil else {
                    continue
                }
                warnings.append("spec.tls.\(field): Secret \"\(reference.name)\" does not exist yet")
            } catch {
                break
            }
        }
        return warnings
    }

    /// Warnings about a valid policy that probably limits nothing.
    func warnings(_ policy: EtcdTrafficPolicy) async -> [String] {
        var warnings: [String] = []
        let name = policy.spec.gatewayRef.name
        // If the store does not answer, the write that follows reports it.
        if (try? await store.find(EtcdGateway.self, named: name, in: policy.metadata.namespace) == nil) ?? false {
            warnings.append("spec.gatewayRef: EtcdGateway \"\(name)\" does not exist yet, so the policy has no effect")
        }
        for (index, rule) in policy.spec.rules.enumerated()
        where rule.prefix.contains("*") || rule.prefix.last?.isWhitespace == true {
            warnings.append(
                "spec.rules[\(index)].prefix: only keys that begin with exactly \"\(rule.prefix.inert)\" match; "
                    + "a prefix has no wildcards, and spaces count")
        }
        return warnings
    }

    /// Says that a client Secret leads to former data again without a gateway; nil if none does.
    func consequence(ofRemoving record: Value) async throws(StoreError) -> String? {
        // After the deletion of a custom resource, the mirror protects the record and the Secrets in Kubernetes.
        guard let gateway = try? EtcdGateway(document: record), RecordOrigin(of: record)?.isDeleted != true,
            let former = gateway.route?.formerClusters, !former.isEmpty
        else { return nil }
        let (name, namespace): (String, String) = (gateway.metadata.name, gateway.metadata.namespace)
        let gateways: [EtcdGateway] = try await store.list(EtcdGateway.self, in: namespace)
        for left in former.reversed() {
            guard let cluster = try await store.find(EtcdCluster.self, named: left, in: namespace),
                cluster.metadata.deletionTimestamp == nil,
                EtcdGateway.switched(from: cluster, among: gateways)?.metadata.name == name,
                let secret = try await store.find(Secret.self, named: cluster.clientSecret, in: namespace),
                secret.data["memberEndpoints"] != nil
            else { continue }
            return
                "gateway \(name) has taken the clients of \(left) to \(gateway.clusterName); without it, Secret "
                + "\"\(cluster.clientSecret)\" leads to the former data again, so give the clients the Secret of "
                + gateway.clusterName
        }
        return nil
    }

    /// Why the record of a machine may not be deleted, as far as gateways are concerned; nil if it may.
    func objection(toRemovingHost name: String) async throws(StoreError) -> String? {
        let gateways = try await store.readable(EtcdGateway.self).objects
        guard let gateway = gateways.first(where: { $0.status.instances.contains { $0.host == name } }) else {
            return nil
        }
        return "it runs an instance of gateway \(gateway.displayName), whose address clients know; to move it, run "
            + "\(gateway.metadata.command("edit eg \(gateway.metadata.name)")), set spec.placement.replaceAfter, and "
            + "drain the machine"
    }

    private static func switchCommand(_ gateway: EtcdGateway, to cluster: String) -> ShellCommand {
        gateway.metadata.command("expose \(cluster) --name \(gateway.metadata.name) --switch")
    }
}
