import Model
import System

/// The limits of one process of a member: those of its start, and what the kernel enforces.
struct ProcessLimits {
    /// The limits for which the Go runtime of the process was set up.
    let started: ClusterResources
    /// What the kernel enforces, or why nothing; nil if the process has no limits.
    private(set) var status: MemberResourceStatus?
    private let pid: Int32
    private let isAdopted: Bool
    /// The counters of its group from before.
    private var before: ControlGroups.MemoryEvents?

    private static let cpuVariable: String = "LODESTONE_CPU"
    private static let memoryVariable: String = "LODESTONE_MEMORY"

    /// The limits of a process that was just started with a spec, or else those in its environment.
    init(of process: ProcessIdentity, startedWith spec: MemberSpec?) {
        (pid, isAdopted) = (process.pid, spec == nil)
        if let spec {
            started = spec.resources ?? ClusterResources()
            return
        }
        let variables = (MachineReading.text(of: "/proc/\(process.pid)/environ") ?? "").split(separator: "\0")
        func value(_ name: String) -> String? {
            variables.first { $0.hasPrefix("\(name)=") }.map { String($0.dropFirst(name.count + 1)) }
        }
        started = ClusterResources(
            cpu: value(Self.cpuVariable).flatMap { CPUCount($0) },
            memory: value(Self.memoryVariable).flatMap { ByteCount($0) })
    }

    /// The variables with which a member is started.
    ///
    /// The goal of the garbage collector leaves room for the pages of the database that are in use, and for files in
    /// memory. A later supervisor reads the limits from two more variables.
    static func variables(of spec: MemberSpec) -> [String] {
        let (cpu, memory) = (spec.resources?.cpu, spec.resources?.memory)
        let threads = spec.processors ?? cpu.map { Int(($0.millicores + 999) / 1000) }
        let goal = memory.map { $0.bytes / 10 * (spec.medium == .memory ? 5 : 8) }
        return [
            threads.map { "GOMAXPROCS=\($0)" }, goal.map { "GOMEMLIMIT=\($0)" }, cpu.map { "\(cpuVariable)=\($0)" },
            memory.map { "\(memoryVariable)=\($0)" },
        ].compactMap(\.self)
    }

    /// Lets the kernel enforce the limits of the start, with more memory if the spec has more by now.
    ///
    /// A lower limit waits for the restart, because it could kill the process.
    mutating func enforce(for spec: MemberSpec, in groups: ControlGroups) {
        guard !started.isEmpty else { return }
        var limits = started
        if let own = status?.enforced == true ? status?.memory : started.memory {
            limits.memory = spec.resources?.memory.map { max($0, own) }
        } else {
            limits.memory = nil
        }
        guard status?.enforced != true || status?.memory != limits.memory else { return }
        before = before ?? groups.memoryEvents(of: spec.identity)
        status = groups.enforce(limits, on: pid, of: spec.identity)
        guard isAdopted, status?.enforced == true, limits.memory != nil else { return }
        status?.message =
            "memory that the process had before the last start of the service counts after its next restart"
    }

    /// Whether the kernel has killed the process for lack of memory, and at which limit; asked after it has ended.
    ///
    /// - Returns: Nil if it has not. The limit is nil if the whole machine was out of memory.
    func memoryKill(of member: MemberIdentity, in groups: ControlGroups, at time: Timestamp) -> MemoryKills? {
        guard let before else { return nil }
        let events = groups.memoryEvents(of: member)
        guard events.kills > before.kills else { return nil }
        let limit = events.exhaustions > before.exhaustions ? status?.memory : nil
        return MemoryKills(count: 1, time: time.wholeSeconds, member: member.member, limit: limit)
    }
}
