public import Model

/// What a host reports about the process of a member.
public struct HostedMemberReport: Sendable, Equatable {
    /// The settings of a running process.
    public struct Process: Sendable, Equatable {
        /// The version of its binary; nil if the binary was moved or replaced since the start.
        public var version: String?
        /// Whether it has the limits, the storage and the flags of the spec, except for those that only place it.
        public var hasFlagsOfSpec: Bool
        /// Whether the kernel enforces its limits; nil if the spec has none.
        public var resources: MemberResourceStatus?
        /// Whether its data is where the spec wants it.
        public var hasStorageOfSpec: Bool
    }

    public var state: MemberState
    /// The settings of the process; nil if none runs.
    public var process: Process?
    /// How often the kernel has killed the member for lack of memory; nil if never.
    public var memoryKills: MemoryKills?
}

public struct MemberLogPart: Sendable, Equatable {
    public var bytes: [UInt8]
    /// The position after them, at which the next part begins.
    public var end: Int
}

extension HostedMemberReport {
    /// Compares what a supervisor sees of a member with its spec.
    init(of member: MemberSpec, in home: MemberDirectory, under supervisor: MemberSupervisor, _ installed: [EtcdBinary])
        async
    {
        let (seen, groups) = (await supervisor.observe(home), supervisor.groups)
        self.init(state: seen.state, process: nil, memoryKills: MemoryKillNote.read(home))
        guard seen.state.isRunning, let program = seen.commandLine.first else { return }
        let hasStorage = MemberStorage(home: home).layout == MemberStorage.Layout(of: member)
        let pending = MemberResourceStatus(unenforced: "RestartPending", "the process gets its limits when it restarts")
        process = Process(
            version: installed.first { $0.path == program }?.version,
            hasFlagsOfSpec: hasStorage && seen.limits == member.resources ?? ClusterResources()
                && seen.hasSettings(of: PlacedMember(member, binary: program, directory: home)),
            resources: member.resources == nil ? nil : seen.enforcement ?? groups.obstacle ?? pending,
            hasStorageOfSpec: hasStorage)
    }
}
