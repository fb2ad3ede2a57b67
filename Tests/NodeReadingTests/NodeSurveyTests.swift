import Etcd
import Glibc
import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Diagnosis
@testable import NodeReading

/// The survey and the diagnosis beside a real etcd, whose files only the test describes.
@Suite(.timeLimit(.minutes(5)))
struct NodeSurveyTests {
    private func diagnose(_ etcd: RealEtcd, with changed: [String: String] = [:]) async throws -> NodeDiagnosis {
        let (facts, machine) = try await survey(etcd, with: changed)
        return NodeDiagnosis(facts, machine, .init(recover: "recover", recoverElsewhere: "recover", namesUser: false))
    }

    private func survey(_ etcd: RealEtcd, with changed: [String: String] = [:]) async throws
        -> (NodeFacts, MachineFacts)
    {
        let member = etcd.members[0]
        let flags = [
            "name": member.name, "data-dir": member.dataDirectory, "listen-client-urls": member.clientURL,
            "advertise-client-urls": member.clientURL, "listen-peer-urls": member.peerURL,
            "initial-advertise-peer-urls": member.peerURL,
        ]
        let node = NodeDescription(flags: flags.merging(changed) { $1 }, in: "test") { $0 }
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let survey = NodeSurvey(node: node, files: NodeFiles(), peers: PeerSurvey(engine: engine), environment: [:])
        var facts = NodeFacts(own: node.member)
        try await survey.look(&facts, further: [])
        return (facts, try await survey.machine(beside: facts, at: .now))
    }

    @Test(
        "A member is known by its ID at a stale peer URL, and by its process in another directory",
        arguments: RealEtcd.availableVersions)
    func running(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let member = etcd.members[0]
            #expect(try await diagnose(etcd).findings == [])
            let moved = try await diagnose(etcd, with: ["data-dir": "\(etcd.scratchDirectory)/other"])
            #expect(moved.obstacles.map(\.code) == [.dataDirectoryDiffers])

            let id = try #require(MemberDisk(member.dataDirectory, logDirectory: nil).identity?.member)
            // The list gets the client port, which answers as no peer port does.
            try await etcd.etcdctl("member", "update", id.text, "--peer-urls", member.clientURL)
            let stale = try await diagnose(etcd)
            #expect(stale.cures == [.updatePeerURLs(of: id, to: [member.peerURL])])
            #expect(stale.judgement.message == "\(member.name) serves")
        }
    }

    @Test("A member that was recovered alone finds the former cluster by the data that was set aside, while that runs")
    func formerMembers() async throws {
        try await withRealEtcd(members: 3) { former in
            try await withRealEtcd { alone in
                #expect(try await survey(alone).0.sightings.count == 1)
                try await former.stop(0)
                let aside = "\(alone.members[0].dataDirectory)/member.before-20270105041427"
                try #require(rename("\(former.members[0].dataDirectory)/member", aside) == 0)
                let others = try await survey(alone).0.sightings.filter { $0.cluster != nil }.flatMap(\.member.peerURLs)
                #expect(Set(others) == Set((former.members[1...] + alone.members).map(\.peerURL)))

                for index in 1...2 { try await former.stop(index) }
                #expect(try await survey(alone).0.sightings.count == 1)
            }
        }
    }

    @Test(
        "The database of a first start that has failed is empty, and not damaged", arguments: RealEtcd.availableVersions
    )
    func failedFirstStart(version: RealEtcd.Version) async throws {
        let directory = try TemporaryDirectory("unused", holdsMembers: false)
        defer { withExtendedLifetime(directory) {} }
        let (programs, url) = (try #require(version.directory), "http://127.0.0.1:0")
        let flags = [
            "data-dir": directory.path, "initial-cluster-state": "existing", "listen-peer-urls": url,
            "listen-client-urls": url, "advertise-client-urls": url,
        ]
        let ended = try await ChildProcess.run("\(programs)/etcd", flags.map { "--\($0.key)=\($0.value)" })
        try #require(ended.errors.contains("cannot fetch cluster info"))
        #expect(NodeFacts.Disk(reading: MemberDisk(directory.path, logDirectory: nil)).text == "an empty database")
    }

    @Test("A stopped member has whole data, and the process at its port is named")
    func stopped() async throws {
        try await withRealEtcd { etcd in
            try await etcd.stop(0)
            #expect(try await diagnose(etcd).findings.map(\.code) == [.memberStopped])
            let (listener, port) = try TestSocket.listen()
            defer { close(listener) }
            let taken = try await diagnose(etcd, with: ["listen-metrics-urls": "http://127.0.0.1:\(port)"])
            #expect(taken.obstacles.map(\.code) == [.portTaken])
            #expect(taken.obstacles.first?.message.contains("(process \(getpid())") == true)
        }
    }
}
