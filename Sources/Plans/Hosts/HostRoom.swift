package import Model

/// Whether hosts have room for the limits of a cluster's members, and for their files in memory.
///
/// A size that a host does not report is no obstacle.
package struct HostRoom {
    /// How many hosts a refusal names.
    private static let named: Int = 3

    /// The hosts, with what other clusters have reserved on them.
    private let hosts: [HostView]

    package init(on hosts: [HostView]) { self.hosts = hosts }

    /// Why the hosts of the present members cannot give them higher limits; nil if they can, or if none is higher.
    package func objection(toGiving limits: ClusterResources?, to members: [MemberStatus]) -> String? {
        guard let limits else { return nil }
        for (name, members) in members.byHost {
            let present = members.map { $0.settings?.resources ?? ClusterResources() }
            // A host that has too much reserved already must not prevent a lower limit.
            let raised = ClusterResources(
                cpu: present.contains { $0.millicores < limits.millicores } ? limits.cpu : nil,
                memory: present.contains { $0.bytes < limits.bytes } ? limits.memory : nil)
            guard let lack = hosts.first(where: { $0.name == name })?.shortage(for: raised, times: members.count)
            else { continue }
            return "machine \(name) \(lack); use a lower limit, or first move the members to larger machines with "
                + "spec.placement.hostSelector"
        }
        return nil
    }

    /// Why the hosts of the present members cannot hold more files of them in memory; nil if they can, or need not.
    package func objection(toStoring storage: ClusterStorage, of members: [MemberStatus]) -> String? {
        let size = storage.sharedMemory
        for (name, members) in members.byHost where members.contains(where: { $0.settings?.sharedMemory ?? 0 < size }) {
            guard let lack = hosts.first(where: { $0.name == name })?.shortage(inMemory: size, times: members.count)
            else { continue }
            return "machine \(name) \(lack); use a lower quota or medium Disk, or enlarge /dev/shm"
        }
        return nil
    }

    /// Why the hosts that a cluster may use cannot hold all of its members; nil if they can, or if there is no such host.
    package func objection(toPlacing spec: EtcdClusterSpec) -> String? {
        let (limits, files) = (spec.resources ?? ClusterResources(), spec.storage.sharedMemory)
        func shortage(of host: HostView, _ count: Int) -> String? {
            host.shortage(for: limits, times: count) ?? host.shortage(inMemory: files, times: count)
        }
        let (selector, size) = (spec.placement?.hostSelector ?? [:], spec.size ?? 3)
        let usable = hosts.filter { host in
            host.pod == nil && !host.isDrained && !host.isCordoned
                && selector.allSatisfy { host.labels[$0.key] == $0.value }
        }
        guard spec.pool.isEmpty, !usable.isEmpty, size > 0 else { return nil }
        let places = usable.map { host in (1...size).count { shortage(of: host, $0) == nil } }
        let count = places.reduce(0, +)
        guard count < size else { return nil }
        let reasons = zip(usable, places).prefix(Self.named).map { host, count in
            "\(host.name) \(shortage(of: host, count + 1) ?? "")"
        }
        let others = usable.count > Self.named ? "; \((usable.count - Self.named).counted("more machine"))" : ""
        return "the machines have room for \(count) of \(size) members (\(reasons.joined(separator: "; "))\(others)); "
            + "use lower limits\(files > 0 ? " or a lower quota" : ""), or add a machine"
    }
}

extension HostView {
    /// What the host lacks for a number of members with these limits; nil if nothing.
    func shortage(for limits: ClusterResources, times count: Int) -> String? {
        let needed = ClusterResources().adding(limits, times: Int64(count))
        let who = count == 1 ? "a member needs" : "\(count) members need"
        if let total = capacity.memory, let need = needed.memory, need.bytes > total.bytes - reserved.bytes {
            let others = reserved.memory.map { ", others reserve \($0.rounded)" } ?? ""
            return "has \(total.rounded) of memory\(others), and \(who) \(need.rounded)"
        }
        if let total = capacity.cpu, let need = needed.cpu, need.millicores > total.millicores - reserved.millicores {
            let others = reserved.cpu.map { ", others reserve \($0)" } ?? ""
            return "has \(total) CPU\(others), and \(who) \(need)"
        }
        return nil
    }

    /// What the host lacks for a number of members that each keep `size` bytes in memory; nil if nothing.
    func shortage(inMemory size: Int64, times count: Int) -> String? {
        guard size > 0, let total = sharedMemory, size * Int64(count) > total - reservedSharedMemory else { return nil }
        let others = reservedSharedMemory > 0 ? ", others reserve \(ByteCount(reservedSharedMemory).rounded)" : ""
        let who = count == 1 ? "a member needs" : "\(count) members need"
        return "has \(ByteCount(total).rounded) in /dev/shm\(others), and \(who) "
            + "\(ByteCount(size * Int64(count)).rounded) for quota and write-ahead log"
    }

    /// The smaller part of processor time and memory that is not reserved, in tenths.
    var unreservedTenths: Int {
        func tenths(_ used: Int64, of total: Int64) -> Int { total > 0 ? Int((total - used) * 10 / total) : 10 }
        return min(tenths(reserved.millicores, of: capacity.millicores), tenths(reserved.bytes, of: capacity.bytes))
    }
}
