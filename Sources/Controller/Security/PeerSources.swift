import Model
import Plans
import Store

/// The addresses from which the members of a cluster connect to each other.
///
/// etcd accepts a peer only if its certificate contains the source address of its connection. That is not the address of
/// its URLs if it listens at a second or floating address of its machine.
struct PeerSources {
    /// The source addresses of each machine.
    var byMachine: [String: [String]] = [:]

    /// The source addresses of a member's machine; empty until the machine has reported them.
    subscript(member: MemberStatus) -> [String] { byMachine[member.machine] ?? [] }

    /// Why other members probably reject a user's certificate; nil if nothing shows that.
    func objection(to certificate: String, of members: [MemberStatus]) -> String? {
        guard members.count > 1 else { return nil }
        for member in members where member.phase != .running {
            let sources = self[member]
            guard let first = sources.first, !sources.contains(where: { KnownCertificates.covers(certificate, [$0]) })
            else { continue }
            return
                "spec.tls.secretRef: tls.crt is not valid for \(first), from which \(member.name) connects to the other "
                + "members; issue it with this subject alternative name too"
        }
        return nil
    }
}

extension PeerSources {
    /// Reads the records of the cluster's machines.
    init(of cluster: EtcdCluster, _ store: RecordStore) async {
        for machine in Set(cluster.plannedMembers.map(\.machine)) {
            // A record that cannot be read must not stop the renewal of certificates.
            byMachine[machine] = (try? await store.find(EtcdHost.self, named: machine))?.status.sourceAddresses
        }
    }
}
