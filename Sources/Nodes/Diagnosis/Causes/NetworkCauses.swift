import Etcd
import Inspectors
import Model
import Transport

extension FindingCode {
    /// Another process listens at a port of a node's member.
    static let portTaken: FindingCode = "PortTaken"
    /// The settings of a member name an address that its machine does not have.
    static let addressGone: FindingCode = "AddressGone"
    /// On a node, a name in the URLs of the members does not resolve, or not to an address at which etcd listens.
    static let nameResolvesWrongly: FindingCode = "NameResolvesWrongly"
    /// A node does not reach the peer port of a member that serves its clients.
    static let peerPortUnreachable: FindingCode = "PeerPortUnreachable"
}

/// Finds the causes in the ports, addresses and names of a node.
struct NetworkCauses {
    let node: NodeSituation

    private var machine: MachineFacts { node.machine }

    var all: [NodeCause] {
        takenPorts + [goneAddress, unresolvedNames, misleadingName].compactMap(\.self) + closedPeerPorts
    }

    private var takenPorts: [NodeCause] {
        let rivals: [MachineFacts.Listener] = machine.listeners.filter { listener in
            let isWildcard: Bool = Endpoint.wildcards.contains(listener.address)
            return node.urls.listening.contains { url in
                url.port == listener.port
                    && (isWildcard || url.isWildcard || node.addresses(of: url).contains(listener.address))
            }
        }
        return Dictionary(grouping: rivals) { $0.process ?? 0 }.sorted { $0.key < $1.key }.compactMap { _, sockets in
            guard let rival = sockets.first else { return nil }
            let ports: [String] = sockets.map(\.port).sorted().map(String.init).distinct
            let owner: String =
                rival.process.map { "\(rival.program) (process \($0)\(rival.unit.map { ", \($0)" } ?? ""))" }
                ?? "a process that this command cannot see"
            let stop: ShellCommand? =
                rival.unit.map { "systemctl disable --now \(shell: $0)" } ?? rival.process.map { "kill \($0)" }
            return node.hindrance(
                .portTaken, "\(owner) listens at \(ports.count == 1 ? "port" : "the ports") \(ports.listed) of etcd",
                steps: stop.map { "If nothing needs that program, run \($0). Otherwise give it another port." }
                    ?? "Find it with `ss --listening --tcp --numeric --processes`, and stop it.")
        }
    }

    /// An advertised address can be that of a NAT, so it counts only if the member does not answer there.
    private var goneAddress: NodeCause? {
        let bound: [String] = node.foreignAddresses
        let advertised: [String] = node.urls.advertisedPeer.filter(node.isForeign).map(\.host)
        let isUnanswered: Bool = node.runs && node.facts.ownSighting?.isOnlyLocal == true
        guard let former = (bound + (isUnanswered ? advertised : [])).first, !node.serves || isUnanswered
        else { return nil }
        let present: [String] = machine.addresses.filter { !HostName.isLoopback($0) && !$0.hasPrefix("fe80:") }
        let new: String? =
            machine.routes[former].flatMap { present.contains($0) ? $0 : nil }
            ?? present.first { $0.contains(":") == former.contains(":") }
        let nat: Remedy =
            bound.isEmpty ? "If others reach this machine at \(former) through a NAT, change nothing. " : ""
        let keep: Remedy =
            node.isImitated
            ? "Another machine serves there as this member; if this one is a copy, give its member a name of its own."
            : "\(nat)If the machine should have \(former), give it that address again, and \(node.start)."
        let move: Remedy =
            !node.isRepairable
            ? "Otherwise correct \(node.settings), and the certificates."
            : new.map { "To use the new address, run \(node.recover(["--address", $0]))." } ?? "Check its network."
        return node.cause(
            .addressGone, node.serves ? .warning : .critical,
            "the settings of etcd name the address \(former), but this machine has "
                + (present.isEmpty ? "only loopback addresses" : present.prefix(4).map(\.self).listed) + node.lastWords,
            remedy: "\(keep) \(move)", bound.isEmpty ? .advice : .obstacle)
    }

    private var unresolvedNames: NodeCause? {
        let urls: [Endpoint] = node.knownMembers.flatMap(\.peerURLs).compactMap { try? Endpoint(url: $0) }
        let names: [String] = (node.urls.advertisedPeer + urls).map(\.host).filter { machine.resolved[$0] == [] }
        guard !names.isEmpty else { return nil }
        return node.cause(
            .nameResolvesWrongly, node.serves ? .warning : .critical,
            "this machine cannot resolve \(names.distinct.listed), which the members use to reach each other",
            remedy: """
                Repair the name servers in /etc/resolv.conf, or add the names to /etc/hosts. Test with \
                \(ShellCommand(arguments: ["getent", "hosts"] + names.distinct)).
                """, .advice)
    }

    /// Debian maps the name of each machine to 127.0.1.1, which harms only the clients on that machine.
    private var misleadingName: NodeCause? {
        let pairs: [(url: Endpoint, listening: [Endpoint])] =
            node.urls.advertisedPeer.map { ($0, node.urls.listenPeer) }
            + node.urls.advertisedClient.map { ($0, node.urls.listenClient) }
        guard node.facts.ownSighting?.isOnlyLocal == true,
            let url = pairs.first(where: { !$0.url.isNumeric && !node.leads($0.url, to: $0.listening) })?.url,
            let address = node.addresses(of: url).first
        else { return nil }
        let isHarmless: Bool = HostName.isLoopback(address) && node.serves
        return node.cause(
            .nameResolvesWrongly, isHarmless ? .info : .warning,
            "on this machine, \(url.host) resolves to \(address), where etcd does not answer; clients here cannot use \(url)",
            remedy: "Give \(url.host) the address at which etcd listens, in /etc/hosts or at the name server.", .advice)
    }

    private var closedPeerPorts: [NodeCause] {
        node.facts.peers.compactMap { peer in
            guard peer.serves, peer.cluster == node.cluster, let failure = peer.peerPortFailure else { return nil }
            let name: String = peer.member.label
            return NodeCause(
                Finding(
                    .peerPortUnreachable, .warning, members: [name],
                    "\(name) serves its clients, but this machine does not reach its peer port: \(failure)",
                    remedy: """
                        Run `lodestone check` as root on \(name). If that shows no cause, allow \
                        \(peer.member.peerURLs.listed) in the firewalls, and compare the peer authorities of both nodes.
                        """), .advice)
        }
    }
}
