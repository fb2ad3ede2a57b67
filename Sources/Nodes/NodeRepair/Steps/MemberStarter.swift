import Diagnosis
import Glibc
import Crypto
import Etcd
package import Model
package import NodeReading
import System

/// Stops and starts the member of this node through the kubelet or systemd.
package struct MemberStarter {
    package let node: NodeDescription
    package let machine: NodeFiles
    /// The variables for the programs that it runs.
    package let environment: [String: String]
    package let deadline: ContinuousClock.Instant
    /// The time in the names of all files that this run keeps.
    package let time: Timestamp
    /// Shows a step to the user.
    package let note: @Sendable (String) throws -> Void
    /// Nil unless systemd starts etcd.
    package var service: MemberService?

    package init(
        node: NodeDescription, machine: NodeFiles, environment: [String: String], deadline: ContinuousClock.Instant,
        time: Timestamp, note: @escaping @Sendable (String) throws -> Void
    ) {
        self.node = node
        self.machine = machine
        self.environment = environment
        self.deadline = deadline
        self.time = time
        self.note = note
        if case .service(let unit, _, _) = node.starter {
            service = MemberService(unit, on: machine, environment: environment, note: note)
        }
    }

    package var data: String { node.dataDirectory ?? "" }
    private var systemctl: Systemctl { Systemctl(environment: environment) }
    private var manifest: String { machine.path(node.manifestPlaces.active) }
    private var parked: String { machine.path(node.manifestPlaces.parked) }

    /// Runs work that may stop etcd; afterwards the services that have stopped with etcd run again, if etcd does.
    package func resumingDependants(after work: () async throws -> Void) async throws {
        guard let service else { return try await work() }
        try await service.resuming(after: work)
    }

    /// Returns when no etcd uses the data; until `start`, neither systemd nor the kubelet starts one.
    package func stop() async throws {
        if let service {
            try await service.stop()
        } else if File.isTaken(manifest) {
            _ = try FormerFile.setAside(parked, at: time)
            try Files<FileError>.rename(manifest, to: parked)
        }
        var free: Int = 0
        let start: ContinuousClock.Instant = .now
        // The kubelet may just be starting a container that has crashed.
        while free < (node.starter == .staticPod ? 6 : 1) {
            guard .now < start + .seconds(120) else {
                throw NodeFailure(
                    "etcd still uses \(data.inert); stop it, and run the command again")
            }
            try await Task.sleep(for: .milliseconds(500))
            let running: [EtcdProcess] = EtcdProcess.all(in: machine).filter { $0.runs(node) }
            // A kubelet that has reached no API server since its start does not end a Pod whose manifest is gone.
            for process in running where .now > start + .seconds(3) {
                kill(pid_t(process.id), .now > start + .seconds(20) ? SIGKILL : SIGTERM)
            }
            free = running.isEmpty && !DataDirectory.isUsed(data) ? free + 1 : 0
        }
    }

    /// Sets flags for the next start of a service; a static Pod restarts with them.
    package func set(_ flags: [String: String]) async throws {
        try editor().write(flags, at: time)
        if service != nil { try await systemctl.run("daemon-reload") }
    }

    /// Makes the stopped member belong to these members.
    func configure(for members: [EtcdMember]) throws {
        let editor: FlagEditor = try editor()
        try editor.write(FlagEditor(node: node, files: machine).joining(members), at: time)
    }

    /// Starts the stopped member, and does not wait for it.
    package func start() async throws {
        guard let service else {
            // The kubelet delays a Pod that has crashed by up to five minutes, unless it has changed. A member of an existing
            // cluster ignores this flag.
            try editor().write(
                ["initial-cluster-token": "recovered-\(Hex.encode(RandomBytes.make(count: 4)))"], at: time)
            try Files<FileError>.makeDirectory(File.parent(manifest))
            try Files<FileError>.rename(parked, to: manifest)
            // Without an API server, the kubelet waits for the end of the former Pod. Its restart stops no container.
            return await kubelet("restart")
        }
        try await service.start()
        if node.distribution != NodeLayout.systemd { await kubelet("start") }
    }

    /// A failure is ignored, because the kubelet may run in another way.
    private func kubelet(_ action: String) async {
        for verb in ["enable", "reset-failed", action] { _ = try? await systemctl.run(verb, "kubelet") }
    }

    /// Waits for a condition; it gives up when no etcd has run for `patience`, which includes the download of an image.
    package func wait(for goal: String, patience: Duration = .seconds(240), until isDone: () async throws -> Bool)
        async throws
    {
        var (idle, last): (Duration, ContinuousClock.Instant) = (.zero, .now)
        while try await !isDone() {
            try await Task.sleep(for: .milliseconds(500))
            if !DataDirectory.isUsed(data) { idle += .now - last }
            last = .now
            guard idle < patience else {
                throw NodeFailure(
                    "etcd does not start or does not stay up; run `lodestone check` for the cause, remove it, and run the command again"
                )
            }
            guard last < deadline else {
                throw NodeFailure(
                    "the time ended before \(goal); `lodestone check` shows the cause; to continue, run the command again",
                    kind: .timedOut
                )
            }
        }
    }

    private func editor() throws -> FlagEditor {
        FlagEditor(node: try NodeReader(files: machine).reread(node), files: machine)
    }
}
