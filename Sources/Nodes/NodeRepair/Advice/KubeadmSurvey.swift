package import Archive
package import Diagnosis
package import Etcd
import Kubernetes
import Model
package import NodeReading

/// Inspects a node of kubeadm whose member serves, and Kubernetes' objects; it changes nothing.
package struct KubeadmSurvey: Sendable {
    private let machine: NodeFiles
    private let own: EtcdMember
    /// The members as files, backups and the record had them before the repair.
    private let remembered: [EtcdMember]
    /// The node files in the backup.
    private let sets: [NodeFileSet]

    package init(machine: NodeFiles, own: EtcdMember, remembered: [EtcdMember], sets: [NodeFileSet]) {
        self.machine = machine
        self.own = own
        self.remembered = remembered
        self.sets = sets
    }

    /// The numbered steps that are left; none on a node without kube-apiserver.
    ///
    /// Without `hasActed`, they have only what the files of this machine and etcd show now.
    package func steps(in group: ServingGroup, by survey: PeerSurvey, hasActed: Bool) async -> [String] {
        let manifest: String = machine.path("\(NodeLayout.manifests)/kube-apiserver.yaml")
        guard let server = (try? machine.document(manifest)).flatMap(StaticPod.init) else { return [] }
        var followUp: KubeadmFollowUp = KubeadmFollowUp(kubelet: KubeletSettings(machine, host: NodeFiles.hostName))
        var changes: [AddressChange] = AddressChange.all(from: remembered, to: group.members)
        var search: StoredKubernetes.Search = StoredKubernetes.Search()
        do {
            try await StoredKubernetes.read(in: group, by: survey, prefix: server.flags["etcd-prefix"]) { reader in
                // Only kubeadm's own phases upload this, and they also mark the Nodes.
                if try await reader.has(configMap: "kubeadm-config", in: "kube-system") {
                    followUp.nodes = try await reader.nodes()
                }
                // A worker can have got the address since.
                let workers: [KubernetesNode] = (followUp.nodes ?? []).filter { !$0.isControlPlane }
                changes.removeAll { change in workers.contains { $0.addresses.contains(change.former) } }
                let left: [String] = changes.filter { $0.member == own.name }.map(\.former)
                if !left.isEmpty { search = try await reader.search(for: left) }
            }
        } catch {
            if hasActed { followUp.problem = "\(error)" }
        }
        let left: [String] = changes.filter { $0.member == own.name }.map(\.former)
        followUp.addresses = AddressChange.addresses(of: own) + left
        // An `--initial-cluster`, which has no client URLs, keeps an address long after a move.
        let recent: [String] = remembered.filter { !$0.clientURLs.isEmpty }.flatMap(AddressChange.addresses)
        followUp.hasMoved = hasActed && left.contains(where: recent.contains)
        followUp.encrypted = search.encrypted
        followUp.moves = changes.map { move($0, objects: search.objects[$0.former] ?? [], hasActed: hasActed) }
        return zip(1..., followUp.steps).map { "\($0). \($1)" }
    }

    private func move(_ change: AddressChange, objects: [KubernetesKey], hasActed: Bool) -> KubeadmFollowUp.Move {
        var move: KubeadmFollowUp.Move = KubeadmFollowUp.Move(
            change: change, objects: objects, here: .of(change.former, on: machine))
        guard hasActed, change.member == own.name else { return move }
        for set in sets where set.node != own.name { move.elsewhere[set.node] = .of(change.former, in: set) }
        return move
    }
}
