package import Model

/// Chooses hosts for the members of one cluster: a pure function of what is known about the hosts.
///
/// Each member gets a host of its own where there are enough, in the zones with the fewest members. Then a host
/// that the cluster has used before is best, and then the one with the most free disk and memory. If there are too few
/// hosts, the members share them evenly.
///
/// A new cluster waits up to a minute for a host that does not answer, before its members share the others.
///
/// In a pool, Kubernetes has made these choices, and each member gets one of the cluster's Pods for itself.
package struct Placement: Equatable, Sendable {
    /// The hosts, the controller's own first.
    package var hosts: [HostView] = []
    /// The labels that a host must have.
    package var selector: [String: String] = [:]
    /// The labels of the hosts that are meant for the learners.
    package var learnerSelector: [String: String] = [:]
    /// The pool of the hosts; empty for machines.
    package var pool: String = ""
    /// The pool of the learners' hosts; empty for machines.
    package var learnerPool: String = ""
    /// The hosts of the learners, whose Pods have no room for another member.
    package var learnerHosts: [String] = []
    /// The etcd version that must be installed.
    package var version = ""
    /// The size of the cluster's database, for which a host needs room.
    package var dataSize: Int64 = 0
    /// The limits that each member reserves on its host.
    package var limits: ClusterResources = ClusterResources()
    /// The space that each member reserves in the memory file system of its host, in bytes.
    package var sharedMemory: Int64 = 0
    /// The host of each member that has that space already, and keeps it even if the host has too little.
    package var sharedMemoryHosts: [String] = []
    /// Whether the members stay on the controller's host.
    package var isHomebound = false
    /// A member that listens on a loopback address although its host has another one now; nil if there is none.
    package var hiddenMember: String?
    /// Whether a member belongs on another host, which cannot reach ``hiddenMember``.
    ///
    /// New members on the controller's host then replace the hidden ones, even if they have to leave that host again.
    var isLeavingLoopback: Bool = false
    /// Whether the members that have the data are on hosts with a loopback address; nil for a new cluster.
    ///
    /// A new member must reach them, even if all of them leave.
    package var isOnLoopback: Bool?
    /// Whether clients on other machines use the cluster, or the one whose data it gets.
    ///
    /// Its first members then get a loopback address only if no other host fits.
    package var hasRemoteClients: Bool = false
    /// The ports at which clients know the members.
    package var clientPorts: ClientPorts = ClientPorts()

    /// The host on which a new member runs best.
    ///
    /// - Parameter taken: The hosts of the other members; a host with two members is in the list twice.
    /// - Returns: The host.
    /// - Throws: `ChangeRefusal` that names the rule which each host fails.
    package func next(besides taken: [String]) throws(ChangeRefusal) -> HostView {
        let group = reachable(from: taken)
        let fitting = group.filter { objection(to: $0) == nil && shortage(of: $0, taken) == nil && isFree($0, taken) }
        guard let best = fitting.min(by: { order($0, taken) < order($1, taken) }) else { throw refusal(taken) }
        return best
    }

    /// The hosts for all members of a new cluster.
    ///
    /// - Throws: `ChangeRefusal` that names the rule which each host fails.
    package func spread(_ count: Int) throws(ChangeRefusal) -> [HostView] {
        guard pool.isEmpty else {
            var chosen: [HostView] = []
            for _ in 0..<count { chosen.append(try next(besides: chosen.map(\.name))) }
            return chosen
        }
        // Members cannot reach each other if only some of their hosts listen on a loopback address.
        let candidates = isOnLoopback == false ? reachable(from: []) : hosts
        let groups = [true, false].map { isLoopback in
            candidates.filter { $0.isLoopback == isLoopback && objection(to: $0) == nil }
        }
        let own = hosts.first?.isLoopback ?? true
        if hasRemoteClients, groups[1].isEmpty {
            try expectHosts(or: "only the controller's machine could run the members")
        }
        let best = groups.max { first, second in
            if hasRemoteClients, !groups[1].isEmpty { return second.first?.isLoopback == false }
            let (left, right) = (min(first.count, count), min(second.count, count))
            return left == right ? second.first?.isLoopback == own : left < right
        }
        guard let start = best?.first else {
            try expectHosts(or: "no machine can run the members yet")
            throw refusal([])
        }
        var placement = self
        placement.isOnLoopback = nil
        placement.hosts = hosts.filter { $0.isLoopback == start.isLoopback }
        var chosen: [HostView] = []
        for _ in 0..<count { chosen.append(try placement.next(besides: chosen.map(\.name))) }
        if Set(chosen.map(\.name)).count < count { try expectHosts(or: "the members would share a machine") }
        return chosen
    }

    /// The disk space that a member needs beside its database, as its host counts it (`FileSystemSpace`).
    package static let memberOverhead: Int64 = 130 << 20

    /// The reason of a refusal that needs a person.
    package static let unfit: String = "NoMachineFits"
    /// The reason of a refusal that ends by itself.
    package static let waiting = "MachinesExpected"

    /// Checks that no host that fits may answer soon.
    private func expectHosts(or consequence: String) throws(ChangeRefusal) {
        let expected = hosts.filter(isExpected).map(\.name)
        guard !expected.isEmpty else { return }
        throw ChangeRefusal(
            reason: Self.waiting, description: "\(consequence), and \(expected.joined(separator: ", ")) may answer soon"
        )
    }

    /// Whether a host would fit if it answered, which it may do soon.
    private func isExpected(_ host: HostView) -> Bool {
        guard host.isExpected else { return false }
        var host = host
        (host.silentSince, host.versions) = (nil, [version])
        return objection(to: host) == nil
    }

    /// Whether the move of a member to another host spreads the cluster better.
    ///
    /// - Parameters:
    ///   - target: The host to which it would move.
    ///   - source: The host of the member.
    ///   - taken: The hosts of all members.
    /// - Returns: Whether fewer members would share a host, or else a zone.
    package func isBetter(_ target: HostView, than source: String, for taken: [String]) -> Bool {
        let (from, to) = (taken.count { $0 == source }, taken.count { $0 == target.name })
        if to + 1 != from { return to + 1 < from }
        let zones = zones(of: taken)
        guard let zone = hosts.first(where: { $0.name == source })?.zone, zone != target.zone else { return false }
        return zones.count { $0 == target.zone } + 1 < zones.count { $0 == zone }
    }

    /// Why a host gets no member; nil if it may.
    package func objection(to host: HostView) -> String? { exclusion(of: host)?.description }

    /// The first machines that a user has closed, or that lack a label; nil if there are none.
    package var status: ClusterPlacementStatus? {
        guard pool.isEmpty else { return nil }
        var status: ClusterPlacementStatus = ClusterPlacementStatus()
        for host in hosts.reversed() {
            switch exclusion(of: host) {
            case .drained, .cordoned: status.closedHost = host.name
            case .lacksLabel: status.hostWithoutLabels = host.name
            case .other, nil: break
            }
        }
        return status == ClusterPlacementStatus() ? nil : status
    }

    // MARK: Rules

    private enum Exclusion {
        case drained
        case cordoned
        case lacksLabel(key: String, value: String)
        case other(String)

        var description: String {
            switch self {
            case .drained: "is drained"
            case .cordoned: "is cordoned"
            case .lacksLabel(let key, let value): "does not have the label \(key)=\(value)"
            case .other(let text): text
            }
        }
    }

    private func exclusion(of host: HostView) -> Exclusion? {
        if isHomebound, !host.isOwn { return .other("is not the controller's machine, where this cluster runs") }
        if let hiddenMember, !host.isOwn {
            return .other("cannot reach \(hiddenMember), which listens on a loopback address")
        }
        if isLeavingLoopback { return (shortage(of: host, []) ?? lack(of: host)).map(Exclusion.other) }
        if host.pool != pool { return .other(pool.isEmpty ? "is a Pod" : "is not in pool \(pool)") }
        if host.isDrained { return .drained }
        if host.isEnding { return .other("ends") }
        if host.isTemporary, !isHomebound {
            return .other("is one of several controllers; let machines with `lodestone host` run the members")
        }
        if host.isCordoned { return .cordoned }
        if let label = selector.sorted(by: { $0.key < $1.key }).first(where: { host.labels[$0.key] != $0.value }) {
            return .lacksLabel(key: label.key, value: label.value)
        }
        if let shortage = shortage(of: host, []) { return .other(shortage) }
        if isMeantForLearners(host) { return .other("has the labels of spec.learners.hostSelector") }
        return lack(of: host).map(Exclusion.other)
    }

    /// Why a member could not start on a host; nil if nothing shows that.
    private func lack(of host: HostView) -> String? {
        // A cluster on the only host is checked when its members start. So is one that must stay on the host of a new
        // leader, which has not listed its versions yet.
        guard hosts.count > 1, !(isHomebound && host.versions.isEmpty) else { return nil }
        if host.silentSince != nil { return host.silence }
        if !version.isEmpty, !host.versions.contains(where: { EtcdVersion($0) == EtcdVersion(version) }) {
            let remedy = host.architecture.map { " (\(HostVersions.remedy(forArchitecture: $0)))" } ?? ""
            let image = pool.isEmpty ? "" : "; or name its image in spec.etcdImages of the pool"
            return "has no etcd \(version)\(remedy)\(image)"
        }
        let needed = dataSize * 2 + Self.memberOverhead
        if let free = host.freeDisk, free < needed {
            let space = ByteCount(max(0, free)).rounded
            return "has \(space) of free disk space, and \(ByteCount(needed).rounded) are needed"
        }
        return nil
    }

    /// Hosts whose members can connect to the members on the given ones.
    package func reachable(from taken: [String]) -> [HostView] {
        guard let isLoopback = hosts.first(where: { taken.contains($0.name) })?.isLoopback ?? isOnLoopback else {
            return hosts
        }
        return hosts.filter { $0.isLoopback == isLoopback }
    }

    /// What a host lacks for one more member beside those that the cluster has there.
    private func shortage(of host: HostView, _ taken: [String]) -> String? {
        let count = taken.count { $0 == host.name } + 1
        let isKept = count <= sharedMemoryHosts.count { $0 == host.name }
        return host.shortage(for: limits, times: count)
            ?? (isKept ? nil : host.shortage(inMemory: sharedMemory, times: count))
    }

    /// Whether a host is a machine, or a Pod without a member.
    private func isFree(_ host: HostView, _ taken: [String]) -> Bool {
        host.pod == nil || !taken.contains(host.name) && !learnerHosts.contains(host.name)
    }

    private func zones(of taken: [String]) -> [String] {
        taken.compactMap { name in hosts.first { $0.name == name }?.zone }
    }

    /// The order of preference: lower values come first.
    private func order(_ host: HostView, _ taken: [String]) -> (Int, Int, Int, Int, Int, String) {
        (
            taken.count { $0 == host.name }, zones(of: taken).count { $0 == host.zone },
            clientPorts.vacant(on: host.name).isEmpty ? 1 : 0, -min(host.freeTenths, host.unreservedTenths),
            host.members, host.name
        )
    }

    private func refusal(_ taken: [String]) -> ChangeRefusal {
        let group = reachable(from: taken).map(\.name)
        let separation =
            taken.isEmpty && isOnLoopback == false
            ? "listens on a loopback address, which the clients of the cluster cannot reach"
            : "cannot reach the other members, because only one side listens on a loopback address"
        let reasons = hosts.filter { ($0.pool == pool || isLeavingLoopback && $0.isOwn) && isFree($0, taken) }.map {
            host in
            let reason =
                objection(to: host) ?? shortage(of: host, taken)
                ?? (group.contains(host.name)
                    ? "fits"
                    : "\(separation); start the controller with --member-address and an address that the other "
                        + "machines reach")
            return "\(host.name) \(reason)"
        }
        guard pool.isEmpty else {
            let cause =
                reasons.isEmpty
                ? "it has not created one yet; `lodestone describe ehp \(shell: pool)` shows whether it works, and for which "
                    + "namespaces" : reasons.joined(separator: "; ")
            return ChangeRefusal(
                reason: Self.waiting, description: "a member waits for a Pod of pool \(pool): \(cause)")
        }
        return ChangeRefusal(
            reason: Self.unfit,
            description: "no machine can run the member: \(reasons.joined(separator: "; "))")
    }
}
