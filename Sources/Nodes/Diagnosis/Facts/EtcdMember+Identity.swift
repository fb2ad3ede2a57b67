package import Etcd
package import Model
import Transport

/// When two descriptions are of one member.
///
/// Neither the ID nor a URL decides that alone. A URL on loopback or with a wildcard names no machine. etcd derives the
/// first ID from the peer URL and the token, so each etcd that starts with its defaults has the same one. A survey notes
/// what it learns about both in `foundAt` and `sharesID`, and all rules then ask the functions here.
extension EtcdMember {
    /// The peer URL of an etcd whose settings name none.
    package static let defaultPeerURL: String = "http://localhost:2380"

    /// The name; for a member that has never started, its ID or its address.
    package var label: String {
        !name.isEmpty ? name.inert : id != 0 ? id.text : (clientURLs + peerURLs).first?.inert ?? ""
    }

    /// Whether a list shows that it has run; the founders of a cluster have their names before that.
    var hasStarted: Bool { !name.isEmpty && !clientURLs.isEmpty }

    /// Whether its peer URLs lead to whichever machine uses them.
    package var namesNoMachine: Bool { !peerURLs.isEmpty && peerURLs.allSatisfy(Endpoint.namesNoMachine(url:)) }

    /// The URLs of its peer port, as this machine can use them.
    package var peerAddresses: [String] { foundAt.isEmpty ? peerURLs : foundAt }

    /// The URLs of its client port, as this machine can use them; `isHere` says whether it runs on this machine.
    package func clientAddresses(isHere: Bool) -> [String] {
        let machine: Endpoint? = peerAddresses.compactMap { try? Endpoint(url: $0) }.first { !$0.namesNoMachine }
        return clientURLs.map { text in
            guard let machine, let url = try? Endpoint(url: text), url.isWildcard || url.isOnLoopback && !isHere
            else { return text }
            return url.url(onMachineOf: machine)
        }.distinct
    }

    /// Whether two members are one by their ID, or else by their address.
    ///
    /// The address finds a member whose ID is unknown, and the member that a machine has in another cluster.
    package func matches(_ other: EtcdMember) -> Bool { hasID(of: other) || hasAddress(of: other) }

    /// Whether two members have one ID, and not only because separate clusters have derived it alike.
    package func hasID(of other: EtcdMember) -> Bool {
        id != 0 && id == other.id && (!sharesID && !other.sharesID || isOnMachine(of: other))
    }

    /// Whether two members are at one address; client URLs count only if a peer URL is unknown.
    package func hasAddress(of other: EtcdMember) -> Bool {
        let urls: KeyPath<EtcdMember, [String]> =
            peerURLs.isEmpty || other.peerURLs.isEmpty ? \.clientURLs : \.distinguishingPeerURLs
        return !Set(Endpoint.urls(self[keyPath: urls])).isDisjoint(with: Endpoint.urls(other[keyPath: urls]))
    }

    /// Whether two members with one ID run on one machine, which a survey can reach under several names.
    package func isOnMachine(of other: EtcdMember) -> Bool {
        hasAddress(of: other)
            || name == other.name && clientURLs == other.clientURLs
                && !clientURLs.allSatisfy(Endpoint.namesNoMachine(url:))
    }

    private var distinguishingPeerURLs: [String] {
        let named: [String] = peerAddresses.filter { !Endpoint.namesNoMachine(url: $0) }
        return named.isEmpty ? peerAddresses : named
    }
}

extension [EtcdMember] {
    /// The list with the place of one member, if its entry names no machine and the URLs do.
    package func locating(_ id: MemberID, at urls: [String]) -> [EtcdMember] {
        map { entry in
            guard entry.id == id, entry.namesNoMachine else { return entry }
            var located: EtcdMember = entry
            located.foundAt = urls.filter { !Endpoint.namesNoMachine(url: $0) }
            return located
        }
    }
}
