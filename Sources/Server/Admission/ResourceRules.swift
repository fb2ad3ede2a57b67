import Model
import Plans
import Store

/// The rules for the limits of a cluster that depend on the machines and on other clusters.
struct ResourceRules {
    let store: RecordStore

    /// The problem of limits, or of files in memory, for which the machines have no room.
    func problems(_ new: EtcdCluster, replacing old: EtcdCluster?) async throws(StoreError) -> [FieldProblem] {
        let isLarger = old.map { new.spec.size ?? 3 > $0.spec.size ?? 3 } ?? true
        let storage = new.appliedSpec.storage
        let hasNewLimits = new.spec.resources != nil && (isLarger || new.spec.resources != old?.spec.resources)
        let hasMoreFiles = storage.sharedMemory > (isLarger ? 0 : old?.appliedSpec.storage.sharedMemory ?? 0)
        guard hasNewLimits || hasMoreFiles else { return [] }
        let (hosts, ledger): ([HostView], ResourceLedger) = try await ProposedSet.once("reservations", reservations)
        let (room, members) = (HostRoom(on: ledger.hosts(hosts, for: old ?? new)), old?.hostedMembers ?? [])
        func objection(toPlacing spec: EtcdClusterSpec) -> String? {
            isLarger || members.isEmpty ? room.objection(toPlacing: spec) : nil
        }
        var onDisk = new.spec
        onDisk.storage.medium = nil
        if hasNewLimits,
            let lack = room.objection(toGiving: new.spec.resources, to: members) ?? objection(toPlacing: onDisk)
        {
            return [FieldProblem("spec.resources", .forbidden, lack)]
        }
        guard hasMoreFiles, let lack = room.objection(toStoring: storage, of: members) ?? objection(toPlacing: new.spec)
        else { return [] }
        return [FieldProblem("spec.storage.quota", .forbidden, lack)]
    }

    private func reservations() async throws(StoreError) -> ([HostView], ResourceLedger) {
        let hosts: [HostView] = try await store.readable(EtcdHost.self).objects.map {
            HostView($0, isOwn: $0.metadata.name == HostName.own, isSilent: false, at: .now)
        }
        return (hosts, ResourceLedger(try await store.readable(EtcdCluster.self).objects))
    }

    /// Warnings about limits and storage that are allowed but rarely intended.
    static func warnings(of spec: EtcdClusterSpec) -> [String] {
        guard spec.storage.isInMemory else { return [] }
        var warnings: [String] = []
        let quota = spec.storage.quota ?? .gibibytes(2)
        let files = ByteCount(spec.storage.sharedMemory)
        if let memory = spec.resources?.memory, memory.bytes / 2 < files.bytes {
            warnings.append(
                "spec.resources.memory: the files of a member in memory count against its limit of \(memory), and can "
                    + "reach \(files.rounded) with a quota of \(quota); use twice as much, or a lower quota")
        }
        if spec.repair == .manual {
            warnings.append("spec.repair: with Manual, members that lose their data in memory wait for you")
        }
        return warnings
    }
}
