import Model
import Plans
import Services
import Store
import Telemetry
import TestSupport
import Testing

/// How controllers keep release archives, and which hosts are offered them.
struct ReleaseTests {
    private static let release = EtcdReleaseSpec(
        version: "3.5.30", architecture: "arm64", sha256: "a", size: ByteCount(1))

    private static func cluster(on host: String, running version: String) -> EtcdCluster {
        var (cluster, member) = (EtcdCluster(), MemberStatus())
        cluster.spec.version = version
        (member.host, member.settings) = (host, MemberSettings(of: cluster.spec))
        cluster.status.members = [member]
        return cluster
    }

    @Test("A host is offered only releases for the architecture that it has reported, and loses removed ones")
    func offers() {
        func step(_ architecture: String, _ releases: [EtcdReleaseSpec], _ clusters: [EtcdCluster] = [])
            -> Step<EtcdHost, HostEffect>
        {
            var (record, status) = (EtcdHost(), EtcdHostStatus())
            (record.metadata.name, status.architecture, status.fetchedReleases) = ("h", architecture, ["3.5.30": "a"])
            var facts = HostFacts(answer: .status(status, clockOffset: 0), hasChoice: false, clusters: clusters)
            facts.releases = releases
            return HostStep.step(record, facts, now: Timestamp(secondsSinceEpoch: 1000))
        }
        func objection(_ architecture: String) -> String? {
            let record = step(architecture, [Self.release]).record
            let host = HostView(record, isOwn: false, isSilent: false, at: Timestamp(secondsSinceEpoch: 1000))
            var cluster = EtcdCluster()
            cluster.spec.version = "3.5.30"
            return Placement(for: cluster, on: [host, host]).objection(to: host)
        }
        #expect(objection("arm64") == nil)
        #expect(objection("amd64")?.contains("add the archive for amd64") == true)

        let removal = HostEffect.removeRelease("3.5.30")
        let effects = step("arm64", [Self.release]).effects
        #expect(effects.contains(.wakeClusters) && !effects.contains(removal))
        #expect(step("arm64", [], [Self.cluster(on: "other", running: "3.5.30")]).effects.contains(removal))
        #expect(!step("arm64", [], [Self.cluster(on: "h", running: "3.5.30")]).effects.contains(removal))
    }

    @Test("A release is in use where members depend on it")
    func use() {
        func isUsed(_ change: (inout EtcdCluster, inout EtcdHostStatus) -> Void) -> Bool {
            var (cluster, host) = (Self.cluster(on: "h", running: "3.5.30"), EtcdHost())
            (host.metadata.name, host.status.architecture) = ("h", "arm64")
            (host.status.etcdVersions, host.status.fetchedReleases) = (["3.5.30"], ["3.5.30": "a"])
            change(&cluster, &host.status)
            return !ReleaseUse(clusters: [cluster], hosts: [host]).users(of: Self.release).isEmpty
        }
        #expect(isUsed { _, _ in })
        #expect(isUsed { cluster, _ in cluster.spec.version = "3.5.33" })
        #expect(isUsed { cluster, _ in cluster.status.members = [] })
        #expect(!isUsed { cluster, _ in cluster = Self.cluster(on: "h", running: "3.5.33") })
        #expect(!isUsed { _, host in host.architecture = "amd64" })
        #expect(!isUsed { _, host in host.fetchedReleases = [:] }, "the host has its own installation")
    }

    @Test("A controller copies missing and damaged archives from another one, and deletes those without a record")
    func shelves() async throws {
        let directory = try TemporaryDirectory("shelves")
        let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        let first = ReleaseShelf(in: directory.file("first"), store: store, logger: .silent)
        let second = ReleaseShelf(in: directory.file("second"), store: store, logger: .silent) {
            [{ try #require(try await first.piece(of: $0, from: $1)) }]
        }
        func add(_ sample: SampleRelease) async throws -> (release: EtcdRelease, isNew: Bool) {
            _ = try await first.receive(sample.bytes, at: 0, of: sample.sha256)
            return try await first.add(sample.sha256)
        }
        let sample = SampleRelease()
        let (record, file) = (try await add(sample).release, "\(sample.sha256).tar.gz")
        #expect(try await !add(sample).isNew)
        let other = SampleRelease(adding: [.init("\(SampleRelease.folder)/README.md")])
        let problem = await #expect(throws: ReleaseProblem.self) { try await add(other) }
        #expect(problem?.description.contains("was added from another archive") == true)
        #expect(directoryEntries(directory.file("first")) == [file])

        try await second.follow()
        #expect(try readFile(directory.file("second/\(file)")) == sample.bytes)
        try writeFile([1], to: directory.file("second/\(file)"))
        try await second.require(record.spec)
        #expect(try readFile(directory.file("second/\(file)")) == sample.bytes)
        removeTree(directory.file("first"))
        await #expect(throws: ReleaseProblem.self) { try await first.require(record.spec) }

        try await store.delete(record)
        try await second.follow()
        #expect(directoryEntries(directory.file("second")).isEmpty)
        await store.close()
    }
}
