import TestSupport

/// A network namespace with an address on a common bridge and a small disk of its own: a machine for tests.
///
/// It needs root.
struct Machine: Hashable, Sendable {
    /// A network that is reserved for tests of networks.
    private static let network = "198.18.77"
    private static let bridge = "lodestone"

    /// The name of the machine and of its namespace.
    let name: String
    private let number: Int
    /// The directory on its disk.
    let disk: String

    /// The IP address.
    var address: String { "\(Self.network).\(number)" }

    /// Runs `body` with a machine for each name, and removes them in all cases.
    static func run(
        _ names: [String], in directory: String, diskSize: String, _ body: ([Machine]) async throws -> Void
    ) async throws {
        let machines = names.enumerated().map { Machine(name: $1, number: $0 + 1, disk: "\(directory)/\($1)") }
        await remove(machines)
        try await shell(
            """
            ip link add \(bridge) type bridge
            ip address add \(network).254/24 dev \(bridge)
            ip link set \(bridge) up
            """)
        do {
            for machine in machines { try await machine.create(diskSize: diskSize) }
            try await body(machines)
        } catch {
            await remove(machines)
            throw error
        }
        await remove(machines)
    }

    private func create(diskSize: String) async throws {
        try await Self.shell(
            """
            ip netns add \(name)
            ip link add \(name) type veth peer name eth0 netns \(name)
            ip link set \(name) master \(Self.bridge) up
            ip -n \(name) address add \(address)/24 dev eth0
            ip -n \(name) link set eth0 up
            ip -n \(name) link set lo up
            mkdir \(disk)
            mount -t tmpfs -o size=\(diskSize) \(name) \(disk)
            """)
    }

    /// Removes the machines, or what a killed run has left of them.
    private static func remove(_ machines: [Machine]) async {
        for machine in machines {
            endMembers(under: machine.disk)
            for command in [
                "ip link delete \(machine.name)", "umount -l \(machine.disk)", "ip netns delete \(machine.name)",
            ] {
                // After a killed run, some of them do not exist.
                _ = try? await shell(command)
            }
        }
        _ = try? await shell("ip link delete \(bridge)")
    }

    // MARK: Programs

    /// Starts a program on the machine.
    func start(_ command: [String], environment: [String: String] = [:], log: String) async throws -> ChildProcess {
        try await ChildProcess.start(
            "/bin/ip", ["netns", "exec", name] + command,
            environment: environment.merging(["PATH": "/usr/bin:/bin"]) { given, _ in given }, output: log)
    }

    /// Runs a shell command on the machine, which must succeed.
    @discardableResult
    func run(_ command: String) async throws -> String {
        try await Self.shell("ip netns exec \(name) sh -ec '\(command)'")
    }

    @discardableResult
    private static func shell(_ commands: String) async throws -> String {
        let output = try await ChildProcess.run(
            "/bin/sh", ["-ec", commands], environment: ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin"],
            timeout: .seconds(120))
        guard output.status == 0 else { throw TestSupportError("\(commands)\n\(output.errors)") }
        return output.output
    }

    // MARK: Faults

    /// Cuts the machine off from all others, or connects it again.
    func setConnected(_ isConnected: Bool) async throws {
        try await Self.shell("ip link set \(name) \(isConnected ? "up" : "down")")
    }

    /// Uses all free space of the disk, or frees it again.
    func setDiskFull(_ isFull: Bool) async throws {
        let file = "\(disk)/filler"
        // The program ends with an error when no byte is left.
        try await Self.shell(isFull ? "cat /dev/zero >\(file) || true" : "rm \(file)")
    }
}
