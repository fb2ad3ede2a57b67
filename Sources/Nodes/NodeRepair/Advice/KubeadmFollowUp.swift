import Inspectors
import Kubernetes
import Model
import NodeReading

/// What is left to do after a repair, so that kubeadm can continue with the node.
struct KubeadmFollowUp: Sendable {
    /// The things that still have the former address of a member.
    struct Move: Sendable {
        var change: AddressChange
        var objects: [KubernetesKey] = []
        var here: AddressTraces = AddressTraces()
        /// By the name of each other node, as its files are in the backup.
        var elsewhere: [String: AddressTraces] = [:]
    }

    var kubelet: KubeletSettings
    /// The present and the former addresses of this node's member.
    var addresses: [String] = []
    /// Nil if they could not be read.
    var nodes: [KubernetesNode]?
    var moves: [Move] = []
    /// The resources that were not searched, because they are encrypted.
    var encrypted: [String] = []
    /// Why etcd could not be read.
    var problem: String?
    /// Whether this node has just got its new address.
    var hasMoved: Bool = false

    private static let kubectl: ShellCommand = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
    private static let socketAnnotation: String = "kubeadm.alpha.kubernetes.io/cri-socket"
    /// The ConfigMaps into which kubeadm writes the address of the API server.
    private static let configMaps: [String] = [
        "kube-public/cluster-info", "kube-system/kube-proxy", "kube-system/kubeadm-config",
    ]

    private var name: String { kubelet.certifiedName ?? kubelet.name }

    /// The steps in their order; none if nothing is left.
    ///
    /// The files come first, because kubectl needs one of them.
    var steps: [String] {
        moves.flatMap(ownFiles) + marks + formerNodes + moves.flatMap(objects) + moves.flatMap(otherNodes) + unseen
    }

    /// A kubelet may not give its Node the label of a role, so a Node that was deleted or is new returns without it.
    private var marks: [String] {
        guard let nodes else { return [] }
        let own: KubernetesNode? = nodes.first { $0.name == name }
        let role: String = KubernetesNode.controlPlane
        var steps: [String] = []
        if own == nil {
            steps.append(
                "Kubernetes has no Node \(name.inert). Run `systemctl restart kubelet`, and wait until \(Self.kubectl("get node \(name)")) shows it."
            )
        }
        if own?.isControlPlane != true {
            let labels: [String] = ["\(role)=", "node.kubernetes.io/exclude-from-external-load-balancers="]
            steps.append("Label the Node: \(Self.kubectl("label --overwrite node \(name) \(labels)")).")
            // Where no other control-plane node has the taint, the user has removed it on purpose.
            let others: [KubernetesNode] = nodes.filter(\.isControlPlane)
            let wantsTaint: Bool = others.isEmpty || others.contains { $0.taints.contains(role) }
            if wantsTaint, own?.taints.contains(role) != true {
                let taint: ShellCommand = Self.kubectl("taint --overwrite node \(name) \(role):NoSchedule")
                steps.append("Keep other Pods off it\(others.isEmpty ? ", unless it ran them before" : ""): \(taint).")
            }
        }
        if let socket = kubelet.annotatedSocket, own?.annotations[Self.socketAnnotation] == nil {
            let annotate: ShellCommand = Self.kubectl(
                "annotate --overwrite node \(name) \(Self.socketAnnotation)=\(socket)")
            steps.append("Name its container runtime for kubeadm: \(annotate).")
        }
        return steps
    }

    /// `kubeadm upgrade` refuses to run while a control-plane Node is not ready.
    private var formerNodes: [String] {
        // Without a certificate, such a Node could be this machine's own.
        guard kubelet.certifiedName != nil else { return [] }
        return (nodes ?? []).filter { node in
            node.isControlPlane && node.name != name && node.addresses.contains(where: addresses.contains)
        }.map {
            "The Node \($0.name.inert) had the place of this machine. If its machine is gone, run \(Self.kubectl("delete node \($0.name)"))."
        }
    }

    private func ownFiles(of move: Move) -> [String] {
        guard !move.here.settings.isEmpty else { return [] }
        let edit: ShellCommand = "sed -i \(move.change.substitution) \(move.here.settings)"
        return [
            "Files of this node still have \(move.change.former). Run \(edit), and restart the programs that read them."
        ]
    }

    private func objects(of move: Move) -> [String] {
        var steps: [String] = []
        var others: [String] = []
        for key in move.objects {
            let path: String = key.namespace.isEmpty ? key.name : "\(key.namespace)/\(key.name)"
            guard key.isBuiltIn("configmaps"), Self.configMaps.contains(path) else {
                others.append("\(key.qualifiedResource) \(path)".inert)
                continue
            }
            let pipeline: [ShellCommand] = [
                Self.kubectl("-n \(key.namespace) get configmap \(key.name) -o yaml"),
                "sed \(move.change.substitution)", Self.kubectl("replace -f -"),
            ]
            let restart: ShellCommand = Self.kubectl("-n kube-system rollout restart daemonset kube-proxy")
            steps.append(
                "The ConfigMap \(path) still has \(move.change.former). Run `\(pipeline.map(\.line).joined(separator: " | "))`"
                    + (key.name == "kube-proxy" ? ", and then \(restart)." : "."))
        }
        guard !others.isEmpty else { return steps }
        return steps + [
            "These objects still have \(move.change.former); change them where you manage them: \(others.listed)."
        ]
    }

    private func otherNodes(of move: Move) -> [String] {
        let former: String = move.change.former
        var steps: [String] = []
        // Each kubelet that has joined has taken its server from this ConfigMap.
        let isEndpoint: Bool = move.objects.contains { $0.isBuiltIn("configmaps") && $0.name == "cluster-info" }
        let others: [String] = (nodes ?? []).map(\.name).filter { $0 != name }
        if isEndpoint, !others.isEmpty {
            let shown: [String] = others.count > 10 ? others.prefix(9) + ["\(others.count - 9) more"] : others
            let edit: ShellCommand = "sed -i \(move.change.substitution)"
            steps.append(
                "The other nodes reach Kubernetes at \(former). On \(shown.listed.inert), run `\(edit.line) /etc/kubernetes/*.conf && systemctl restart kubelet`."
            )
        }
        var certificates: [String] = move.here.certificates
        for (node, traces) in move.elsewhere.sorted(by: { $0.key < $1.key }) {
            certificates += traces.certificates.map { "\($0) of \(node)" }
            let left: [String] = traces.settings.filter { !(isEndpoint && Self.isKubeconfig($0)) }
            guard !left.isEmpty else { continue }
            let edit: ShellCommand = "sed -i \(move.change.substitution) \(left)"
            steps.append("In the backup, files of \(node.inert) have \(former). On \(node.inert), run \(edit).")
        }
        guard hasMoved, !certificates.isEmpty else { return steps }
        return steps + [
            "These certificates are also valid for \(former), and need no change: \(certificates.listed.inert)."
        ]
    }

    private var unseen: [String] {
        var steps: [String] = []
        if let problem {
            steps.append(
                "The objects of Kubernetes could not be read (\(problem.inert)). Check the label and the taint of the Node \(name.inert)\(hasMoved ? ", and search the ConfigMaps for the former address" : "")."
            )
        }
        guard hasMoved else { return steps }
        let places: [String] =
            ["load balancers", "DNS records", "firewalls", "the kubeconfigs of users"]
            + encrypted.map { "the encrypted \($0.inert)" }
        let formers: [String] = moves.map(\.change.former).filter(addresses.contains)
        return steps + ["Look for \(formers.listed) where this command cannot: in \(places.listed)."]
    }

    private static func kubectl(_ words: ShellCommand) -> ShellCommand { "\(kubectl) \(words)" }

    private static func isKubeconfig(_ path: String) -> Bool {
        NodeFiles.directory(of: path) == NodeLayout.kubernetes && path.hasSuffix(".conf")
    }
}
