import Etcd
import Glibc
import TestSupport
import Testing

@testable import Hosts

@Suite(.timeLimit(.minutes(5)))
struct FoundMemberTests {
    @Test("A database that is readable only at times gives its members or nothing")
    func changingDatabase() async throws {
        try await DataDirectoryRestoreTests.withSnapshot { root, snapshot in
            let directory = try MemberDirectory(root.file("a-0"))
            let home = MemberHome(place: ["a-0"], below: root.path, owner: nil, pid: 1, clientURL: "", holdsData: true)
            _ = try await ChildProcess.run("/bin/mkdir", ["-p", "\(directory.dataPath)/member/snap"])
            let end = ContinuousClock.now + .seconds(1)
            async let changes: Void = onOwnThread {
                repeat {
                    unlink(directory.databasePath)
                    link(snapshot, directory.databasePath)
                } while .now < end
            }
            let counts = try await onOwnThread {
                var counts = Set<Int?>()
                while .now < end { counts.insert(FoundMember(home, in: directory).stored?.members.count) }
                return counts
            }
            try await changes
            #expect(counts.isSubset(of: [nil, 1]))
            #expect(FoundMember(home, in: directory).stored?.members.count == 1)
        }
    }
}
