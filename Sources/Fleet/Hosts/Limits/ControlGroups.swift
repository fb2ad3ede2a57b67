import Glibc
import Model
import System

/// The cgroups that systemd has delegated to this service; without a delegation, nothing is ever written.
///
/// Each member with limits has a group directly below that of the service, and all other processes are in the group
/// `service` beside them. The tree must stay this flat: members outlive the service, and systemd can start it again only
/// after `ExecStopPost=` of the unit has disabled the controllers here, which the kernel refuses if a deeper group uses
/// them (systemd issue 24064). The limits are therefore set again after each start of the service.
///
/// Memory that a member has allocated while the service was stopped counts only after that member restarts.
public struct ControlGroups: Sendable, Equatable {
    /// How often the kernel has acted on a group (`memory.events`).
    struct MemoryEvents: Equatable {
        /// How often the group was at its limit with nothing left to reclaim.
        var exhaustions: Int64 = 0
        /// How many of its processes were killed, also for a lack of memory of the whole machine.
        var kills: Int64 = 0
    }

    /// The directory of the service's group; nil without a delegation.
    private let root: String?
    /// Why there is no delegation; nil if there is one.
    let obstacle: MemberResourceStatus?

    /// The groups of the service whose main process this is.
    public static let ofThisService: ControlGroups = ControlGroups(
        membership: MachineReading.text(of: "/proc/self/cgroup") ?? "", mount: "/sys/fs/cgroup",
        isMainProcess: getenv("SYSTEMD_EXEC_PID").map { String(cString: $0) } == "\(getpid())",
        isDelegated: { File.attribute("user.delegate", of: $0) == "1" })

    /// Finds the group of a process, and checks that it may manage it; this only reads.
    ///
    /// - Parameters:
    ///   - membership: The text of `/proc/self/cgroup`.
    ///   - mount: The directory of the tree.
    ///   - isMainProcess: Whether systemd has started this very process. Any other one would take the group of a service
    ///     that has merely started it, such as a login shell.
    ///   - isDelegated: Whether systemd has marked a directory as delegated.
    package init(membership: String, mount: String, isMainProcess: Bool, isDelegated: (String) -> Bool) {
        let path = membership.split(separator: "\n").first { $0.hasPrefix("0::/") }?.dropFirst(3) ?? ""
        let directory = mount + path
        let controllers = Self.words(in: "\(directory)/cgroup.controllers")
        let problem: (reason: String, message: String)? =
            if !isMainProcess {
                ("NotAService", "lodestone does not run as a systemd service; use the service of its package")
            } else if LocalFiles.size("\(mount)/cgroup.controllers") == nil {
                ("CgroupV1", "the machine uses cgroup v1; boot it with systemd.unified_cgroup_hierarchy=1")
            } else if !path.hasSuffix(".service") || !isDelegated(directory)
                || access("\(directory)/cgroup.subtree_control", W_OK) != 0
            {
                (
                    "NotDelegated",
                    "systemd has not delegated cgroups to the service; it needs systemd 251 or later, and "
                        + "Delegate=cpu memory without ProtectControlGroups= in the unit"
                )
            } else if let missing = Self.controllers.first(where: { !controllers.contains($0) }) {
                (
                    "ControllerMissing",
                    "the service has no cgroup controller \(missing); its unit needs Delegate=cpu memory"
                )
            } else {
                nil
            }
        obstacle = problem.map { MemberResourceStatus(unenforced: $0.reason, $0.message) }
        root = problem == nil ? directory : nil
    }

    private static let controllers: [Substring] = ["cpu", "memory"]
    /// The period of `cpu.max` in microseconds, the kernel's default.
    private static let period: Int64 = 100_000

    /// Moves the process of a member into its group, and sets the limits.
    ///
    /// - Returns: Whether the kernel enforces them now, or why not.
    func enforce(_ limits: ClusterResources, on pid: Int32, of member: MemberIdentity) -> MemberResourceStatus {
        guard let root, let group = group(of: member) else { return obstacle ?? MemberResourceStatus() }
        do throws(NodeError) {
            try enableControllers(in: root)
            try Self.make(group)
            try Self.write(limits.memory.map { "\($0.bytes)" } ?? "max", to: "\(group)/memory.max")
            // A member that swaps misses its heartbeats for much longer than one that restarts. Without swap
            // accounting, the kernel has no such file.
            try? Self.write(limits.memory == nil ? "max" : "0", to: "\(group)/memory.swap.max")
            let share = limits.cpu.map { "\($0.millicores * Self.period / 1000)" } ?? "max"
            try Self.write("\(share) \(Self.period)", to: "\(group)/cpu.max")
            try Self.write("\(pid)", to: "\(group)/cgroup.procs")
            return MemberResourceStatus(enforcing: limits)
        } catch {
            return MemberResourceStatus(unenforced: "CgroupFailed", "\(error) The controller retries")
        }
    }

    /// The counters of a member's group; all are 0 if it has none.
    func memoryEvents(of member: MemberIdentity) -> MemoryEvents {
        let words = group(of: member).map { Self.words(in: "\($0)/memory.events") } ?? []
        func count(_ name: Substring) -> Int64 {
            zip(words, words.dropFirst()).first { $0.0 == name }.flatMap { Int64($0.1) } ?? 0
        }
        return MemoryEvents(exhaustions: count("oom"), kills: count("oom_kill"))
    }

    /// Removes the group of a member that is gone; systemd removes those that are left when the service stops.
    func remove(_ member: MemberIdentity) {
        if let group = group(of: member) { rmdir(group) }
    }

    private func group(of member: MemberIdentity) -> String? {
        let name = "member-\(member.incarnation)-\(member.member)".map { $0 == "/" ? "_" : $0 }
        return root.map { "\($0)/\(String(name))" }
    }

    /// Lets the groups below have limits, which the kernel allows only while this one has no process.
    private func enableControllers(in root: String) throws(NodeError) {
        let control = "\(root)/cgroup.subtree_control"
        guard !Self.controllers.allSatisfy(Self.words(in: control).contains) else { return }
        try Self.make("\(root)/service")
        for attempt in 1... {
            for pid in Self.words(in: "\(root)/cgroup.procs") {
                try? Self.write(String(pid), to: "\(root)/service/cgroup.procs")  // It may have ended.
            }
            do throws(NodeError) {
                return try Self.write(Self.controllers.map { "+\($0)" }.joined(separator: " "), to: control)
            } catch {
                // A process may have started another one before it was moved.
                guard attempt < 5 else { throw error }
            }
        }
    }

    private static func words(in path: String) -> [Substring] {
        (MachineReading.text(of: path) ?? "").split(whereSeparator: \.isWhitespace)
    }

    // These files cannot be synced or replaced like others.

    private static func make(_ group: String) throws(NodeError) {
        guard mkdir(group, 0o755) == 0 || errno == EEXIST else { throw .failed("mkdir", group) }
    }

    private static func write(_ text: String, to path: String) throws(NodeError) {
        let descriptor = try LocalFiles.open(path, O_WRONLY | O_CREAT | O_TRUNC)
        defer { close(descriptor) }
        try LocalFiles.write(Array(text.utf8), to: descriptor, path)
    }
}
