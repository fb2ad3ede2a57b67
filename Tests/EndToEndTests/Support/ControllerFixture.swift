import Glibc
import Model
import TestSupport

/// The executable as a person meets it: a controller in a directory of its own, and the command line beside it.
final class ControllerFixture: Sendable {
    /// The data directory of the controller.
    let data: String
    /// The API's port, and the first of the ports for members.
    private let port: Int
    private let memberPorts: ClosedRange<Int>
    private let directory: TemporaryDirectory
    private let extraArguments: [String]
    private let reader: RecordReader
    /// Whether manifests and commands stay as they are; otherwise see ``LeanRecords``.
    private let keepsDefaults: Bool

    /// What a command of the executable left.
    typealias Output = ChildProcess.Output

    private init(extraArguments: [String], disk: String?, keepsDefaults: Bool) throws {
        self.keepsDefaults = keepsDefaults
        directory = try TemporaryDirectory("controller")
        data = disk.map { "\($0)/data" } ?? directory.file("data")
        reader = RecordReader(kubeconfig: data + "/kubeconfig")
        port = try FreePort.next()
        memberPorts = try FreePort.range(of: 40)
        self.extraArguments = extraArguments
    }

    /// Runs `body` with a fresh controller, and ends it and its members in all cases.
    ///
    /// `archive` is a tar file with the data directory of an earlier controller, and `disk` the path of a file system
    /// for the new one.
    static func run(
        extraArguments: [String] = [], opening archive: String? = nil, on disk: String? = nil,
        keepsDefaults: Bool = false,
        _ body: (ControllerFixture, inout ChildProcess) async throws -> Void
    ) async throws {
        let fixture = try ControllerFixture(extraArguments: extraArguments, disk: disk, keepsDefaults: keepsDefaults)
        if let archive {
            mkdir(fixture.data, 0o700)  // If it fails, tar says why.
            let unpacked = try await ChildProcess.run("/usr/bin/tar", ["-xzf", archive, "-C", fixture.data])
            guard unpacked.status == 0 else { throw TestSupportError("\(archive): \(unpacked.errors)") }
            if access(fixture.data + "/store.db", F_OK) == 0 {
                try await fixture.takePlace(of: "/var/lib/lodestone")
            }
        }
        var controller = try await fixture.start()
        do {
            try await fixture.waitUntilReady()
            try await body(fixture, &controller)
        } catch {
            print("The controller's last words:\n\(fixture.lastWords)")
            try? await controller.end()  // Report the first error.
            endMembers(under: fixture.data)
            throw error
        }
        try await controller.end()
        endMembers(under: fixture.data)
    }

    /// Writes the path of this data directory into the stored records, which name the former one.
    private func takePlace(of former: String) async throws {
        let program = """
            import sqlite3, sys
            store = sqlite3.connect(sys.argv[1])
            for table in "records", "changes":
                store.execute(f"UPDATE {table} SET document = CAST(replace(CAST(document AS TEXT), ?, ?) AS BLOB) "
                              "WHERE instr(document, CAST(? AS BLOB))", (sys.argv[2], sys.argv[3], sys.argv[2]))
            store.commit()
            """
        let result = try await ChildProcess.run("/usr/bin/python3", ["-c", program, data + "/store.db", former, data])
        guard result.status == 0 else { throw TestSupportError("\(data)/store.db: \(result.errors)") }
    }

    /// Another build that the runner of the suites has chosen for this process.
    static let otherBuild: String? = getenv("LODESTONE_EXECUTABLE").map { String(cString: $0) }

    /// The path of the executable that belongs to these tests.
    static let executable: String = {
        if let otherBuild { return otherBuild }
        var path = [CChar](repeating: 0, count: 4096)
        let length = readlink("/proc/self/exe", &path, path.count - 1)
        let own = String(decoding: path.prefix(max(0, length)).map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return own.split(separator: "/", omittingEmptySubsequences: false).dropLast().joined(separator: "/")
            + "/lodestone"
    }()

    /// Where etcd 3.4 is; /usr/bin is searched anyway, but if it is named, so is each of its thousands of entries.
    static let etcdArguments = RealEtcd.Version.v3_4.directory.map { $0 == "/usr/bin" ? [] : ["--etcd-dir", $0] } ?? []

    /// Starts a controller on the data directory; there may only be one at a time.
    func start(environment: [String: String] = [:]) async throws -> ChildProcess {
        try await ChildProcess.start(
            Self.executable,
            [
                "controller", "--data-dir", data, "--listen", "127.0.0.1:\(port)", "--member-ports",
                "\(memberPorts.lowerBound)-\(memberPorts.upperBound)",
            ] + Self.etcdArguments + extraArguments, environment: environment.merging(["PATH": "/usr/bin:/bin"]) { $1 },
            output: directory.file("controller.log"))
    }

    /// Kills the controller and starts another one on its data.
    func killAndStart(_ controller: inout ChildProcess) async throws {
        controller.signal(SIGKILL)
        try await controller.waitForExit()
        controller = try await start()
        try await waitUntilReady()
    }

    func waitUntilReady() async throws {
        try await eventually("the controller is ready", timeout: .seconds(60), poll: .milliseconds(50)) {
            // The command starts when it has an address to ask.
            guard access(data + "/kubeconfig", R_OK) == 0 else { return false }
            return try await self.call(["wait", "--for", "ready", "--timeout", "5s"]).status == 0
        }
    }

    /// The URL of the API.
    var url: String { "https://127.0.0.1:\(port)" }

    /// The end of the controller's log.
    var lastWords: String {
        let lines = (readTextFile(directory.file("controller.log")) ?? "").split(separator: "\n")
        return lines.suffix(25).joined(separator: "\n")
    }

    /// Runs a command of the executable against this controller.
    func lodestone(_ arguments: String..., timeout: Duration = .seconds(120)) async throws -> Output {
        try await run(arguments, timeout)
    }

    /// Runs a command of the executable against this controller.
    func lodestone(all arguments: [String], timeout: Duration = .seconds(120)) async throws -> Output {
        try await run(arguments, timeout)
    }

    /// Runs a command that must succeed, and returns what it printed.
    @discardableResult
    func succeed(_ arguments: String..., timeout: Duration = .seconds(120)) async throws -> String {
        try await succeed(all: arguments, timeout: timeout)
    }

    /// Runs a command that must succeed, and returns what it printed; see `CommandCall` for the process.
    @discardableResult
    func succeed(all arguments: [String], timeout: Duration = .seconds(120)) async throws -> String {
        let output = try await call(arguments, timeout)
        guard output.status == 0 else {
            throw TestSupportError(
                "lodestone \(arguments.joined(separator: " ")) ended with \(output.status): \(output.errors)")
        }
        return output.output
    }

    private func run(_ arguments: [String], _ timeout: Duration) async throws -> Output {
        try await ChildProcess.run(Self.executable, await lean(arguments), environment: environment, timeout: timeout)
    }

    private func lean(_ arguments: [String]) async -> [String] {
        guard !keepsDefaults, LeanRecords.makesCopy(arguments), let clusters = try? await records(EtcdCluster.self)
        else { return arguments }
        return LeanRecords.arguments(arguments, among: clusters)
    }

    /// Runs a command that is not the subject of a test, if possible without a new process.
    func call(_ arguments: [String], _ timeout: Duration = .seconds(120)) async throws -> Output {
        guard CommandCall.isPossible(arguments) else { return try await run(arguments, timeout) }
        return try await CommandCall.run(await lean(arguments), environment: environment, timeout: timeout)
    }

    private var environment: [String: String] {
        ["PATH": "/usr/bin:/bin", "LODESTONE_KUBECONFIG": data + "/kubeconfig", "LODESTONE_NODE_TIMER": "false"]
    }

    /// Applies a manifest given as text.
    @discardableResult
    func apply(_ manifest: String) async throws -> Output {
        let path = directory.file("manifest-\(uniqueName()).yaml")
        let clusters = manifest.contains("EtcdMigration") ? try await records(EtcdCluster.self) : []
        try writeTextFile(path, keepsDefaults ? manifest : LeanRecords.manifest(manifest, among: clusters))
        return try await call(["apply", "-f", path])
    }

    /// A record as the API has it, or nil if there is none.
    func record<Record: Resource>(_ type: Record.Type, _ name: String) async throws -> Record? {
        try await reader.record(type, name)
    }

    /// All records of a kind.
    func records<Record: Resource>(_ type: Record.Type) async throws -> [Record] {
        try await reader.records(type)
    }

    /// Changes a record with a merge patch.
    func patch(_ type: (some Resource).Type, _ name: String, _ patch: Value) async throws {
        try await reader.patch(type, name, patch)
    }

    /// Watches a record until it meets a condition; `what` continues a sentence that begins with its name.
    @discardableResult
    func wait<Record: Resource>(
        for type: Record.Type, _ name: String, until what: String, timeout: Duration = .seconds(90),
        _ isDone: @escaping @Sendable (Record) -> Bool
    ) async throws -> Record {
        try await reader.wait(for: type, name, until: what, timeout: timeout, isDone)
    }

    /// Waits until a cluster is in a phase.
    @discardableResult
    func waitForCluster(
        _ name: String, _ phase: ClusterPhase = .running, timeout: Duration = .seconds(90)
    ) async throws -> EtcdCluster {
        try await wait(for: EtcdCluster.self, name, until: "is \(phase.rawValue)", timeout: timeout) {
            $0.status.phase == phase
        }
    }

    /// The printed command with which the machine `rack2` joins.
    func invite() async throws -> String {
        try await succeed("host", "invite", "rack2", "--zone", "b").replacing("\n", with: "")
            .replacing("| lodestone ", with: "| \(Self.executable) ")
    }

    /// Starts the agent of `rack2`, which uses the ports that it joined with.
    func startAgent(
        _ ports: ClosedRange<Int>, arguments: [String] = [], environment: [String: String] = [:]
    ) async throws -> ChildProcess {
        try await ChildProcess.start(
            Self.executable,
            ["host", "--data-dir", file("host"), "--member-ports", "\(ports.lowerBound)-\(ports.upperBound)"]
                + Self.etcdArguments + arguments, environment: environment.merging(["PATH": "/usr/bin:/bin"]) { $1 },
            output: file("host.log"))
    }

    /// Lets `rack2` join on loopback, with the label `rack: "2"`, and returns its agent.
    func addHost(arguments: [String]) async throws -> ChildProcess {
        let command = "\(try await invite()) --port \(try FreePort.next()) --data-dir \(file("host"))"
        let joined = try await ChildProcess.run("/bin/sh", ["-c", command])
        guard joined.status == 0 else { throw TestSupportError(joined.errors) }
        let agent = try await startAgent(try FreePort.range(of: 20), arguments: arguments)
        try await wait(for: EtcdHost.self, "rack2", until: "answers") { $0.status.conditions[.ready]?.status == .true }
        try await patch(EtcdHost.self, "rack2", ["metadata": ["labels": ["rack": "2"]]])
        return agent
    }

    /// Takes the data of a member away while it runs, and then kills it.
    func destroy(_ member: MemberStatus) throws {
        let pid = pid_t(member.pid ?? 0)
        let flag = readTextFile("/proc/\(pid)/cmdline")?.split(separator: "\0").first { $0.hasPrefix("--data-dir=") }
        guard let flag, rename(String(flag.dropFirst("--data-dir=".count)), file("gone-\(uniqueName())")) == 0 else {
            throw TestSupportError("The data of \(member.name) was not found.")
        }
        kill(pid, SIGKILL)
    }

    /// The processes of members that run on this controller's data.
    var members: [Int32] { runningMembers(under: data) }

    /// The path of a file beside the data directory.
    func file(_ name: String) -> String { directory.file(name) }

    /// A manifest of a Local cluster.
    static func manifest(
        _ name: String, size: Int = 3, version: String = EtcdNumber.v3_4, more: String = ""
    ) -> String {
        """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata:
          name: \(name)
        spec:
          version: "\(version)"
          size: \(size)
        \(more)
        """
    }
}
