import Diagnosis
import Etcd
import Model
import NodeReading
import Transport

/// A member has left an address.
struct AddressChange: Sendable, Hashable {
    let member: String
    let former: String
    let new: String

    /// Compares the members of a cluster with what files, backups and the record remember of them.
    static func all(from remembered: [EtcdMember], to members: [EtcdMember]) -> [AddressChange] {
        let used: [String] = members.flatMap(addresses)
        var changes: [AddressChange] = []
        for member in members where !member.name.isEmpty {
            for former in remembered.filter({ $0.name == member.name }).flatMap(addresses) {
                let isKnown: Bool = (used + changes.map(\.former)).contains { LocalAddress.isSame($0, former) }
                guard !isKnown, let new = addresses(of: member).first else { continue }
                changes.append(AddressChange(member: member.name, former: former, new: new))
            }
        }
        return changes
    }

    static func addresses(of member: EtcdMember) -> [String] {
        (member.peerURLs + member.clientURLs).compactMap(MemberStatus.host).filter {
            LocalAddress.isNumeric($0) && !HostName.isLoopback($0) && !Endpoint.wildcards.contains($0)
        }
    }

    /// The script of sed that makes the change in a text.
    var substitution: String { "s/\\b\(former.replacing(".", with: "\\."))\\b/\(new)/g" }
}
