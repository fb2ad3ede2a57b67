import Etcd
import Model
import Hosts
import Observers
import Testing

@testable import Controller
@testable import Members
@testable import Plans

/// Which members a new record takes over.
struct AdoptionTests {
    /// A home of the cluster `default/orders`; by default of a stopped member that knows itself.
    private static func candidate(
        _ index: Int, of incarnation: String = "a", pid: Int32? = nil, data: Bool = true, owner: String? = nil,
        cluster: ClusterID = 0xc1, addresses: Bool = true, list: [EtcdMember]? = nil, at raft: UInt64 = 1
    ) throws -> FoundHome {
        let name = "orders-\(index)"
        let own = MemberAddresses(client: "http://127.0.0.1:\(10 + index)", peer: "http://127.0.0.1:\(20 + index)")
        var stored = StoredMembers()
        stored.members = list ?? [member(index)]
        stored.index = raft
        return FoundMember(
            home: MemberHome(
                place: ["default", "orders", incarnation, name], below: "/data/members",
                owner: MemberIdentity(
                    cluster: owner ?? "default/orders", clusterUID: "old", incarnation: incarnation, member: name),
                pid: pid, clientURL: pid == nil ? "" : own.client, peerURL: pid == nil ? "" : own.peer, holdsData: data),
            identity: data ? RaftIdentity(member: MemberID(UInt64(index + 1)), cluster: cluster) : nil,
            addresses: addresses ? own : nil, stored: data ? stored : nil
        ).facts(on: "")
    }

    private static func member(_ index: Int, client: Bool = true) -> EtcdMember {
        EtcdMember(
            id: MemberID(UInt64(index + 1)), name: "orders-\(index)", peerURLs: ["http://127.0.0.1:\(20 + index)"],
            clientURLs: client ? ["http://127.0.0.1:\(10 + index)"] : [])
    }

    private static func cluster(_ change: (inout EtcdCluster) -> Void = { _ in }) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        change(&cluster)
        return cluster
    }

    private static func text(_ members: [MemberStatus]) -> [String] {
        members.map { "\($0.name) \($0.endpoint.suffix(2)) \($0.peerURL.suffix(2))" }
    }

    @Test("Running and stopped members keep their names and URLs")
    func whole() throws {
        let list = (0..<3).map { Self.member($0) }
        let adoption = try Adoption(
            of: [
                try Self.candidate(0, pid: 7, list: list), try Self.candidate(1, list: list),
                try Self.candidate(2, addresses: false, list: list),
            ], "true", for: Self.cluster())
        #expect(adoption.incarnation == "a" && adoption.clusterID == "c1" && adoption.missing.isEmpty)
        #expect(Self.text(adoption.members) == ["orders-0 10 20", "orders-1 11 21", "orders-2 12 22"])
    }

    @Test("Members keep the etcd version with which they run, whatever the new record names")
    func versions() throws {
        let list = (0..<3).map { Self.member($0) }
        let candidates = try (0..<3).map { try Self.candidate($0, list: list) }
        var adoption = try Adoption(of: candidates, "true", for: Self.cluster())
        adoption.note([:])
        #expect(adoption.members.map(\.version) == ["", "", ""])
        adoption.note(["orders-0": "3.4.23", "orders-2": "3.5.30"])
        #expect(adoption.members.map(\.version) == ["3.4.23", "3.5.30", "3.5.30"])
        var cluster = Self.cluster { $0.spec.version = "3.4.23" }
        (cluster.status.clusterID, cluster.status.members) = ("c1", adoption.members)
        cluster.adoptSettings()
        #expect(cluster.status.members.map(\.settings?.version) == ["3.4.23", "3.5.30", "3.5.30"])
    }

    @Test("A planned member without data is part of the cluster and reported; one that a person added is not planned")
    func missing() throws {
        var added = Self.member(5)
        added.name = "extra"
        let list = (0..<3).map { Self.member($0) } + [added]
        let adoption = try Adoption(
            of: [try Self.candidate(0, list: list), try Self.candidate(1, data: false)], "a", for: Self.cluster())
        #expect(Self.text(adoption.members) == ["orders-0 10 20", "orders-1 11 21", "orders-2 12 22"])
        #expect(adoption.missing == ["orders-1", "orders-2"])
    }

    @Test("The newest member list decides: a member that was removed from the cluster is not adopted")
    func removed() throws {
        let adoption = try Adoption(
            of: [
                try Self.candidate(0, list: [Self.member(0), Self.member(1)], at: 9),
                try Self.candidate(1, list: [Self.member(0), Self.member(1)], at: 9),
                try Self.candidate(2, list: (0..<3).map { Self.member($0) }, at: 4),
            ], "true", for: Self.cluster())
        #expect(adoption.members.map(\.name) == ["orders-0", "orders-1"])
    }

    @Test("An unknown client URL stays empty, so that a new port is planned")
    func unpublished() throws {
        let adoption = try Adoption(
            of: [try Self.candidate(0, addresses: false, list: [Self.member(0, client: false)])], "true",
            for: Self.cluster())
        #expect(adoption.members.map(\.endpoint) == [""] && adoption.members.map(\.peerURL) == ["http://127.0.0.1:20"])
    }

    @Test("One of several incarnations must be named")
    func several() throws {
        let candidates = [try Self.candidate(0), try Self.candidate(0, of: "b", pid: 7)]
        Self.expectRefusal(of: candidates, "true", "lodestone adopt orders --incarnation a")
        Self.expectRefusal(of: candidates, "c", "incarnation c does not exist")
        #expect(try Adoption(of: candidates, "b", for: Self.cluster()).incarnation == "b")
        // An incarnation without data and processes is no choice.
        let empty = [try Self.candidate(0), try Self.candidate(0, of: "b", data: false)]
        #expect(try Adoption(of: empty, "true", for: Self.cluster()).incarnation == "a")
    }

    @Test("Nothing is adopted if the members are missing, foreign or of several etcd clusters")
    func refused() throws {
        Self.expectRefusal(of: [], "true", " lodestone.dev/adopt-")
        Self.expectRefusal(of: [try Self.candidate(0, data: false)], "true", "no members of an earlier cluster")
        Self.expectRefusal(
            of: [try Self.candidate(0, owner: "default/users")], "true", "belongs to orders-0 of default/users")
        Self.expectRefusal(
            of: [try Self.candidate(0), try Self.candidate(1, cluster: 0xc2)], "true",
            "different etcd clusters: c1, c2")
        Self.expectRefusal(of: [try Self.candidate(0, pid: 7, data: false)], "true", "no write-ahead log can be read")
        let filled = Self.cluster {
            $0.spec.restore = ClusterRestore()
            $0.spec.restore?.migrationRef = LocalReference(name: "move")
        }
        Self.expectRefusal(of: [try Self.candidate(0)], "true", "spec.restore names a migration", for: filled)
    }

    private static func expectRefusal(
        of candidates: [FoundHome], _ wish: String, _ words: String, for cluster: EtcdCluster = cluster(),
        location: SourceLocation = #_sourceLocation
    ) {
        let problem = #expect(throws: AccessProblem.self, sourceLocation: location) {
            try Adoption(of: candidates, wish, for: cluster)
        }
        #expect(problem?.reason == "AdoptionRefused", sourceLocation: location)
        #expect(problem?.description.contains(words) == true, "\(problem?.description ?? "")", sourceLocation: location)
    }
}
