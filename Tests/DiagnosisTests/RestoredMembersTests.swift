import Etcd
import Model
import Testing

@testable import Diagnosis

struct RestoredMembersTests {
    /// Reads `1a 2 3c? 4d@x`: an ID, a name, `?` for a learner, and the host if it is not `hID`.
    private static func list(_ text: String) -> [EtcdMember] {
        text.split(separator: " ").map { word in
            let parts = word.filter { $0 != "?" }.split(separator: "@")
            let id = UInt64(parts[0].prefix(1)) ?? 0
            return EtcdMember(
                id: MemberID(id), name: String(parts[0].dropFirst()),
                peerURLs: ["http://\(parts.count > 1 ? String(parts[1]) : "h\(id)"):1"], isLearner: word.contains("?"))
        }
    }

    struct Situation: Sendable {
        var reported: String?
        /// Whether the reported list is that of the manifest, and not one of the change log.
        var isOfBackup = false
        var stored = ""
        var leftovers = ""
        var isInDoubt = false
        var version = "3.5.16"
        var disk: String?
        var diskLeftovers = ""
        var diskCluster: ClusterID = 7
        var isCurrent = true
        var diskIndex: UInt64 = 20
        var recorded = ""
        var recordedCluster: ClusterID = 7
        var configured = ""
        /// The list, after `ask` if the user must confirm it.
        var expected = ""

        var choice: RestoredMembers {
            var database = StoredMembers()
            (database.members, database.leftovers) = (list(stored), list(leftovers))
            (database.isInDoubt, database.index) = (isInDoubt, 10)
            var choice = RestoredMembers(
                of: BackupMembers(
                    reported: reported.map(list), isOfBackup: isOfBackup, stored: database, etcdVersion: version),
                source: 7)
            if let disk {
                var own = StoredMembers()
                (own.members, own.leftovers, own.index) = (list(disk), list(diskLeftovers), diskIndex)
                choice.disk = RestoredMembers.Disk(
                    identity: RaftIdentity(member: own.members[0].id, cluster: diskCluster), stored: own,
                    isCurrent: isCurrent)
            }
            choice.recorded = list(recorded).map { EtcdMember(id: $0.id, name: $0.name) }
            (choice.recordedCluster, choice.configured) = (recordedCluster, list(configured))
            return choice
        }
    }

    private static let situations: [Situation] = [
        Situation(reported: "1a 2b 3c?", stored: "1a 2 3?", expected: "a=h1,b=h2"),
        Situation(reported: "4d", stored: "1a 2b 4d", isInDoubt: true, expected: "d=h4"),
        Situation(reported: "1a 2", stored: "1a 2", expected: "ask NAME2=h2,a=h1"),
        Situation(reported: "1a 2a@h1", expected: "ask a=h1"),
        Situation(reported: "1a 2b", stored: "1a", leftovers: "2b", isInDoubt: true, expected: "a=h1,b=h2"),
        Situation(reported: "1a 2b", stored: "1a", leftovers: "2b", version: "3.6.5", expected: "ask a=h1"),
        // The list of a manifest must fit the database, as far as that can be right.
        Situation(reported: "1a 2b@new 3c", isOfBackup: true, stored: "1a 2 3?", expected: "a=h1,b=new,c=h3"),
        Situation(reported: "1a@new", isOfBackup: true, stored: "1a", version: "3.5.30", expected: "ask a=h1"),
        Situation(reported: "1a 2b", isOfBackup: true, stored: "1a", expected: "ask a=h1"),
        Situation(reported: "1b", isOfBackup: true, stored: "1a", expected: "ask a=h1"),
        Situation(reported: "1a 2b?", isOfBackup: true, stored: "1a 2b", expected: "ask a=h1,b=h2"),
        Situation(reported: "1a", isOfBackup: true, stored: "1a 2b", expected: "ask a=h1,b=h2"),
        Situation(reported: "2b", isOfBackup: true, stored: "1a 2b", isInDoubt: true, expected: "b=h2"),
        // No value leaves its place in the list.
        Situation(reported: "1a,x=y", stored: "1a", expected: "ask a=h1"),
        Situation(reported: "1a\u{1B}[2J", stored: "1a", expected: "ask a=h1"),
        Situation(reported: "1a@h,x", stored: "1a", expected: "ask a=h1"),
        Situation(stored: "1../a 2b@h\nx", expected: "ask NAME2=h1,b=PEER-URL"),
        // Without a reported list.
        Situation(stored: "1a 2b", expected: "a=h1,b=h2"),
        Situation(expected: "ask NAME1=PEER-URL"),
        Situation(stored: "1a 2 3", configured: "0c@h3", expected: "ask NAME2=h2,a=h1,c=h3"),
        Situation(stored: "1a 2", disk: "2b@new 1a", expected: "a=h1,b=new"),
        Situation(stored: "1a 2", disk: "2b 1a", isCurrent: false, diskIndex: 5, expected: "a=h1,b=h2"),
        Situation(stored: "1a 2", disk: "2b 1a", diskCluster: 8, expected: "ask NAME2=h2,a=h1"),
        Situation(stored: "1a 2", recorded: "1a 2b", expected: "a=h1,b=h2"),
        Situation(stored: "1a 2b 4d", isInDoubt: true, expected: "ask a=h1,b=h2,d=h4"),
        Situation(stored: "4d", leftovers: "1a", isInDoubt: true, expected: "ask d=h4"),
        Situation(stored: "1a 2b", isInDoubt: true, disk: "1a 2b", expected: "a=h1,b=h2"),
        Situation(stored: "1a 4d", isInDoubt: true, disk: "4d", diskLeftovers: "1a", expected: "d=h4"),
        Situation(stored: "1a", leftovers: "2b", isInDoubt: true, disk: "1a 2b", expected: "a=h1,b=h2"),
        Situation(stored: "1a 2b 4d", isInDoubt: true, recorded: "4d", expected: "d=h4"),
        // The members have changed since.
        Situation(reported: "1a", disk: "1a 2b", expected: "ask a=h1,b=h2"),
        Situation(stored: "1a", disk: "1a 2b", isCurrent: false, expected: "ask a=h1,b=h2"),
        Situation(reported: "1a 2b", disk: "1a", isCurrent: false, expected: "a=h1,b=h2"),
        Situation(reported: "1a 2b", disk: "1a 3b@h2", expected: "a=h1,b=h2"),
        Situation(reported: "1a 2b", disk: "1a 3c", recorded: "1a 3c", expected: "a=h1,c=h3"),
        Situation(reported: "1a 2b", recorded: "1a 3c", expected: "ask a=h1,c=PEER-URL"),
        Situation(reported: "1a 2b", recorded: "1a 3b", expected: "ask a=h1,b=h2"),
        Situation(reported: "1a 2b", disk: "1a", isCurrent: false, diskIndex: 4, recorded: "1a", expected: "ask a=h1"),
        Situation(reported: "1a 2b", recorded: "5a 6b", recordedCluster: 8, expected: "a=h1,b=h2"),
    ]

    @Test("The voters are certain, or the user gets the list as far as it is known", arguments: situations)
    func voters(situation: Situation) {
        let result: String
        do {
            result = MemberChoice.list(try situation.choice.voters())
        } catch {
            let option = error.description.split(separator: "--initial-cluster ").last ?? ""
            result = "ask " + option.filter { !"'`".contains($0) }
        }
        #expect(result.replacing("http://", with: "").replacing(":1", with: "") == situation.expected)
    }

    @Test(
        "A machine gets only a member that is named, or that has its name, its data or alone its address",
        arguments: [
            ("1a", nil, nil, "x", false, nil), ("1a", nil, "a", "x", false, "a"), ("1a", nil, nil, "a", false, "a"),
            ("1a", nil, nil, "x", true, "a"), ("1a 2b?", "2b? 1a", nil, "x", true, nil),
            ("1a 2b", "2b 1a", nil, "x", false, "b"), ("1a 2b", nil, nil, "x", true, nil),
            ("1a", nil, "b", "a", true, nil),
        ] as [(String, String?, String?, String, Bool, String?)])
    func own(reported: String, disk: String?, name: String?, host: String, isHere: Bool, expected: String?) throws {
        let choice = Situation(reported: reported, disk: disk).choice
        let voters = try choice.voters()
        #expect((try? choice.own(name, among: voters, host: host) { _ in isHere }) == expected)
    }

    @Test("A machine that advertises another peer URL gets the list with its own")
    func moved() throws {
        let choice = Situation(reported: "1a 2b").choice
        let voters = try choice.voters()
        try choice.require(voters[0], among: voters, advertises: ["http://h1:1"])
        let error = #expect(throws: NodeFailure.self) {
            try choice.require(voters[0], among: voters, advertises: ["http://new:1"])
        }
        #expect(error?.description.contains("a=http://new:1,b=http://h2:1") == true)
    }
}
