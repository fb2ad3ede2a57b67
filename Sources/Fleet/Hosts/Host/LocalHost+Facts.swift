public import Model
import Synchronization

extension LocalHost {
    /// What the machine reports about itself: its space, memory, disk and clock.
    ///
    /// - Returns: a status without conditions, whose `observedTime` is that of the machine's clock.
    /// - Throws: `NodeError` if the data root cannot be read, or not be written although it has space.
    public func facts() async throws -> EtcdHostStatus {
        var facts = EtcdHostStatus()
        facts.address = address
        facts.sourceAddresses = InterfaceAddress.sources(for: address, among: InterfaceAddress.all)
        facts.version = version
        facts.etcdVersions = await installedVersions()
        (facts.architecture, facts.fetchedReleases) = (ReleaseArchive.ownArchitecture, try fetched.all())
        // A pool keeps a Pod that has a member, and a home without data is not worth that.
        facts.members = Int64(try await homes().count { !isPod || $0.holdsData })
        let space = try space()
        facts.disk = HostCapacity(
            total: ByteCount(Int64(space.total)), available: ByteCount(Int64(space.available)))
        facts.memory = try MachineReading.memory()
        // A tmpfs without a limit reports the size 0.
        if let shared = try? FileSystemSpace.at(MemberStorage.memory), shared.total > 0 {
            facts.sharedMemory = HostCapacity(
                total: ByteCount(Int64(shared.total)), available: ByteCount(Int64(shared.available)))
        }
        facts.cpu = MachineReading.cores
        facts.limits = supervisor.groups.obstacle?.message ?? "Enforced"
        let hugePages = MachineReading.text(of: "/sys/kernel/mm/transparent_hugepage/enabled")
        facts.transparentHugePages = hugePages.flatMap { KernelText.selected(in: $0) }
        facts.fsyncDuration = try MachineReading.writeTime(in: root.path)
        // The data root exists now.
        MachineReading.describeDisk(of: root.path, in: &facts)
        if isPod {
            facts.pod = HostPodStatus()
            facts.pod?.ending = isEnding.withLock(\.self)
            (facts.sourceAddresses, facts.limits) = ([], "Enforced")
        }
        facts.observedTime = .now
        return facts
    }
}
