import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// A controller whose clusters get the shapes of a case.
struct ShapeRig: Sendable {
    /// Waits until all that follow a cluster have a revision.
    typealias CatchUp = @Sendable (_ revision: Int64) async throws -> Void

    let fixture: ControllerFixture
    let shapeCase: ShapeCase
    let engine: HTTPEngine
    private let controller: Int32
    private let start = ContinuousClock.now

    /// Runs `body` with a fresh controller, and judges the peak of its memory.
    static func run(_ shapeCase: ShapeCase, _ body: (ShapeRig) async throws -> Void) async throws {
        let directory = try #require(shapeCase.version.directory, "\(shapeCase.version) is missing")
        let arguments = shapeCase.version == .v3_4 ? [] : ["--etcd-dir", directory]
        try await ControllerFixture.run(extraArguments: arguments) { fixture, controller in
            let rig = ShapeRig(fixture: fixture, shapeCase: shapeCase, engine: HTTPEngine(), controller: controller.pid)
            defer { rig.engine.shutdown() }
            try await body(rig)
            let peak = try rig.peakMemory()
            print("peak of the controller: \(peak >> 20) MiB with \(shapeCase.testDescription)")
            #expect(peak <= shapeCase.memoryLimit, "\(peak >> 20) MiB")
        }
    }

    /// Creates a cluster of one member with the limits of the case.
    func create(_ name: String, backups: Bool = false, flags: [String] = []) async throws -> EtcdClient {
        let flags = flags + (shapeCase.requestSize.map { [#"max-request-bytes: "\#($0)""#] } ?? [])
        let fields = [
            "  args: {\(flags.joined(separator: ", "))}", shapeCase.quota.map { "  storage: {quota: \($0 >> 20)Mi}" },
            backups ? "  backup: {interval: 24h, log: {interval: 1s}}" : nil,
        ]
        let more = fields.compactMap(\.self).joined(separator: "\n")
        let applied = try await fixture.apply(
            ControllerFixture.manifest(name, size: 1, version: shapeCase.version.number, more: more))
        try #require(applied.status == 0, "\(applied.errors)")
        return try await client(of: name)
    }

    /// A client of the last member of a cluster, once it serves under the quota of the case.
    func client(of name: String) async throws -> EtcdClient {
        let cluster = try await fixture.waitForCluster(name, timeout: shapeCase.timeout)
        #expect(cluster.spec.storage.quota?.bytes == shapeCase.quota.map { Int64($0) }, "\(name)")
        return try client(at: try #require(cluster.status.members.last).endpoint)
    }

    func client(at url: String) throws -> EtcdClient {
        EtcdClient(
            engine: engine, endpoint: try Endpoint(url: url), timeout: .seconds(60))
    }

    /// Writes a part of each shape, waits for the followers, and returns what the cluster then has.
    @discardableResult
    func write(
        to client: EtcdClient, catchUp: @escaping CatchUp = { _ in }, _ part: (DataShape) -> [ShapeSteps]
    ) async throws -> ClusterContent {
        for steps in shapeCase.shapes.flatMap(part) { try await steps.write(to: client, catchUp: catchUp) }
        let content = try await ClusterContent(of: client)
        try await catchUp(content.revision)
        try note("wrote until revision \(content.revision), with \(content.entries.count) keys")
        return content
    }

    /// Waits for the change log of a cluster.
    func log(of name: String) -> CatchUp {
        { revision in
            try await fixture.wait(
                for: EtcdCluster.self, name, until: "has logged revision \(revision)", timeout: shapeCase.timeout
            ) { $0.status.backup?.log?.revision ?? 0 >= revision }
        }
    }

    /// Runs a command that must succeed, and returns what it printed.
    @discardableResult
    func succeed(_ arguments: [String]) async throws -> String {
        let output = try await fixture.succeed(all: arguments, timeout: shapeCase.timeout)
        try note(arguments.joined(separator: " "))
        return output
    }

    /// Expects that a member has the content of the original, and that it takes a write.
    ///
    /// After `Copy` and at the end of a log, a revoked lease may remain without its keys: `allowsEndedLeases`.
    func expect(
        _ client: EtcdClient, toHave original: ClusterContent, in promise: ClusterContent.Promise, _ way: Comment,
        allowsEndedLeases: Bool = false
    ) async throws {
        let known = allowsEndedLeases ? Set(original.leases) : nil
        let difference = try await ClusterContent(of: client, leases: known).difference(from: original, in: promise)
        #expect(difference == nil, way)
        await #expect(throws: Never.self, way) {
            try await client.put("probe", "written")
            try await client.delete(.key("probe"))
        }
        #expect(try await client.alarms().isEmpty, way)
    }

    /// Runs `body` with a member outside the controller that has the limits of the case.
    func withMember(from snapshot: String? = nil, _ body: (RealEtcd) async throws -> Void) async throws {
        let flags = shapeCase.requestSize.map { ["--max-request-bytes", "\($0)"] } ?? []
        try await withRealEtcd(
            version: shapeCase.version, quota: shapeCase.quota, extraArguments: flags, snapshot: snapshot, body)
    }

    /// Prints a step, so that the output shows which one has raised the peak.
    private func note(_ step: String) throws {
        print(
            "\((ContinuousClock.now - start).components.seconds) s, \(try peakMemory() >> 20) MiB: \(step.prefix(100))")
        fflush(nil)
    }

    private func peakMemory() throws -> Int {
        let lines = (readTextFile("/proc/\(controller)/status") ?? "").split(separator: "\n")
        let fields = lines.first { $0.hasPrefix("VmHWM:") }?.split(whereSeparator: \.isWhitespace) ?? []
        guard fields.count == 3, let kibibytes = Int(fields[1]) else {
            throw TestSupportError("The controller has ended.")
        }
        return kibibytes << 10
    }
}
