import Model
import Plans
import Testing

/// What a stored change calls, for each member list that a quorum may have confirmed.
struct ChangeCallsTests {
    /// Members `m-1` to `m-4` with their number as ID.
    private static var cluster: EtcdCluster {
        var cluster = EtcdCluster()
        (cluster.metadata.uid, cluster.status.incarnation, cluster.status.clusterID) = ("u", "one", "c")
        cluster.status.members = (1...4).map { number in
            var member = MemberStatus()
            (member.name, member.id, member.host, member.peerURL) = ("m-\(number)", "\(number)", "a", "peer-\(number)")
            return member
        }
        return cluster
    }

    /// One letter for each member: it serves, is down, is a learner, or is a learner that never started.
    ///
    /// The first one leads, and later ones have newer data.
    private static func list(_ states: String) -> ConfirmedMembers {
        let members = zip(UInt64(1)..., states).map { id, state in
            ConfirmedMembers.Entry(
                id: MemberID(id), name: state == "n" ? "" : "m-\(id)", peerURLs: ["peer-\(id)"],
                isLearner: "ln".contains(state),
                answers: "sl".contains(state), isServing: "sl".contains(state), applied: id)
        }
        return ConfirmedMembers(members: members, leader: 1)
    }

    private static func calls(
        _ type: ClusterAction.Kind, _ number: Int, _ states: String, differing: [String] = []
    ) -> String {
        let action = ClusterAction(type, "m-\(number)", id: "\(number)", for: .size, because: "test")
        do throws(ChangeRefusal) {
            let change = try ChangeCalls(for: action, in: cluster, among: list(states), differing: differing)
            return change.calls.map { call in
                switch call {
                case .add(let url): "add \(url)"
                case .promote(let id): "promote \(id)"
                case .remove(let id): "remove \(id)"
                case .update(let id, _): "update \(id)"
                case .moveLeader(_, let id): "lead \(id)"
                case .downgrade(let version, _): "downgrade \(version ?? "ends")"
                case .member(.restart(let member, _)): "restart \(member.name)"
                case .member(.retire(let member, _, _)): "retire \(member.name)"
                case .member(let effect): "\(effect)"
                }
            }.joined(separator: ", ")
        } catch {
            return error.reason
        }
    }

    @Test(
        "A change keeps the quorum, and repeats nothing that was done",
        arguments: [
            (.join, 4, "sss", "add peer-4"), (.join, 4, "sssl", ""), (.join, 5, "sss", "MemberMissing"),
            (.promote, 4, "sssl", "promote 4"), (.promote, 4, "ssss", ""), (.promote, 4, "dssl", "NoLeader"),
            (.promote, 4, "sss", "MemberMissing"), (.promote, 4, "sssn", "MemberMissing"),
            (.moveLeader, 1, "sssl", "lead 3"), (.moveLeader, 1, "ssd", "lead 2"), (.moveLeader, 2, "sss", ""),
            (.remove, 3, "sss", "remove 3"), (.remove, 3, "sds", "QuorumAtRisk"), (.remove, 4, "sdsl", "remove 4"),
            (.remove, 4, "sss", ""),
            (.retire, 4, "sss", "retire m-4"), (.retire, 3, "ssd", "StillMember"),
            (.restart, 1, "sss", "lead 3, restart m-1"), (.restart, 3, "ssd", "restart m-3"),
            (.restart, 2, "ssd", "QuorumAtRisk"), (.changePeerURL, 2, "sss", "NotReady"),
        ] as [(ClusterAction.Kind, Int, String, String)])
    func table(type: ClusterAction.Kind, member: Int, states: String, expected: String) {
        #expect(Self.calls(type, member, states) == expected)
    }

    @Test(
        "The voters get their peer URLs again before the first one leaves etcd 3.5",
        arguments: [("3.5.30", true, 3), ("3.5.30", false, 0), ("3.6.12", true, 0)])
    func storedPeerURLs(other: String, isPrepared: Bool, count: UInt64) throws {
        var cluster = Self.cluster
        for index in cluster.status.members.indices {
            cluster.status.members[index].settings = MemberSettings()
            cluster.status.members[index].settings?.version = index == 2 ? other : "3.5.30"
        }
        cluster.status.members[1].settings?.forcesRaftSnapshot = isPrepared ? true : nil
        let action = ClusterAction(.restart, "m-2", id: "2", for: .version, because: "test")
        let updates = (0..<count).map { ChangeCalls.Call.update(MemberID($0 + 1), peerURL: "peer-\($0 + 1)") }
        let calls = try ChangeCalls(for: action, in: cluster, among: Self.list("sssl")).calls
        #expect(calls == updates + [.member(.restart(cluster.status.members[1]))])
    }

    @Test("A peer URL is sent although one list has it, because another member may list the former one")
    func repeatedPeerURL() throws {
        var cluster = Self.cluster
        cluster.status.members[1].otherPeerURL = "https://peer-2"
        let action = ClusterAction(.changePeerURL, "m-2", id: "2", for: .certificates, because: "test")
        #expect(
            try ChangeCalls(for: action, in: cluster, among: Self.list("sss")).calls == [.update(2, peerURL: "peer-2")])
    }

    @Test("A new member never copies the data of an accused leader")
    func wrongLeader() {
        #expect(Self.calls(.join, 4, "sss", differing: ["2"]) == "add peer-4")
        #expect(Self.calls(.join, 4, "sss", differing: ["1", "3"]) == "lead 2, add peer-4")
        #expect(Self.calls(.join, 4, "sds", differing: ["1", "3"]) == "MembersDiffer")
    }

    @Test("A learner of an interrupted join makes room for another member; a user removes every other learner")
    func otherLearner() throws {
        var (cluster, list) = (Self.cluster, Self.list("sssn"))
        cluster.metadata.name = "m"
        list.members.remove(at: 2)
        for index in 2...3 { cluster.status.members[index] = cluster.status.members[index].joining(for: .repair) }
        func calls() throws -> [ChangeCalls.Call] {
            try ChangeCalls(for: ClusterAction(.join, "m-3", for: .repair, because: "x"), in: cluster, among: list)
                .calls
        }
        #expect(try calls() == [.remove(4), .add(peerURL: "peer-3")])
        cluster.status.members.removeLast()
        let refusal = #expect(throws: ChangeRefusal.self) { try calls() }
        #expect(refusal?.description.hasSuffix("remove it with `lodestone remove-member m 4`") ?? false)
        cluster.spec.args["max-learners"] = "2"
        #expect(try calls() == [.add(peerURL: "peer-3")])
    }

    @Test("A requested restart is made once, and the only member is restarted without a list")
    func restarts() throws {
        var (cluster, action) = (Self.cluster, ClusterAction(.restart, "m-1", id: "1", for: .operation, because: "x"))
        action.startTime = Timestamp(secondsSinceEpoch: 10)
        #expect(throws: ChangeRefusal.self) { try ChangeCalls(for: action, in: cluster, among: nil) }
        cluster.status.members.removeLast(3)
        let restart = ChangeCalls.Call.member(.restart(cluster.status.members[0]))
        #expect(try ChangeCalls(for: action, in: cluster, among: nil).calls == [restart])
        cluster.status.members[0].startTime = Timestamp(secondsSinceEpoch: 11)
        #expect(try ChangeCalls(for: action, in: cluster, among: nil).calls.isEmpty)
    }

    @Test("A home on a host that returns is retired only if its member has left this cluster")
    func formerMembers() {
        func isRetired(
            on host: String = "b", uid: String = "u", in incarnation: String = "one", _ ids: (MemberID, ClusterID)?
        )
            -> Bool
        {
            var home = FoundHome(host: host, path: "", incarnation: incarnation, name: "m-3")
            home.owner = FoundHome.Owner(cluster: "m", clusterUID: uid, incarnation: incarnation, member: "m-3")
            home.identity = ids.map { FoundHome.Identity(member: $0.0, cluster: $0.1) }
            return FormerMember(home, of: Self.cluster, among: Self.list("sss")) != nil
        }
        #expect(isRetired((9, 0xc)) && isRetired(in: "zero", (3, 0xd)))
        #expect(!isRetired((3, 0xc)) && !isRetired((9, 0xd)) && !isRetired(nil))
        #expect(!isRetired(on: "a", (9, 0xc)) && !isRetired(uid: "other", (9, 0xc)))
    }

    private static func refusal(_ check: () throws -> Void) -> String? {
        do {
            try check()
            return nil
        } catch {
            return (error as? ChangeRefusal)?.reason ?? "\(error)"
        }
    }

    @Test(
        "A learner gets a vote only after it has applied an entry that the leader did not have before",
        arguments: [(nil, "NotReady"), (9, "NotReady"), (10, "NotReady"), (11, nil)] as [(UInt64?, String?)])
    func following(applied: UInt64?, expected: String?) {
        let action = ClusterAction(.promote, "m-4", id: "4", for: .size, because: "test")
        let found = Self.refusal { try ChangeCalls.checkPromotion(by: action, applied: applied, leaderIndex: 10) }
        #expect(found == expected)
    }

    @Test(
        "A member is defragmented only if the others are a quorum, or if the cluster rejects all writes anyway",
        arguments: [
            ("sss", false, nil), ("ssd", false, "QuorumAtRisk"), ("ssd", true, nil), ("s", false, "MemberMissing"),
        ] as [(String, Bool, String?)])
    func defragmentation(states: String, isFull: Bool, expected: String?) {
        let action = ClusterAction(.defragment, "m-2", id: "2", for: .operation, because: "test")
        var list = Self.list(states)
        list.isFull = isFull
        let found = Self.refusal { try ChangeCalls.checkDefragmentation(by: action, among: list) }
        #expect(found == expected)
    }

    @Test(
        "A defragmentation leaves more than 64 MiB free beside the copy of 100 MiB",
        arguments: [(0, "DiskFull"), (164, "DiskFull"), (165, nil)] as [(Int64, String?)])
    func room(freeMebibytes: Int64, expected: String?) {
        let action = ClusterAction(.defragment, "m-2", id: "2", for: .operation, because: "test")
        let free = ByteCount(freeMebibytes << 20)
        let found = Self.refusal { try ChangeCalls.checkRoom(for: action, free: free, inUse: 100 << 20) }
        #expect(found == expected)
    }
}
