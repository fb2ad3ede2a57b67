import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Hosts

@Suite("Quarantine", .timeLimit(.minutes(10)))
struct QuarantineTests {
    private let root: TemporaryDirectory
    private let quarantine: Quarantine
    private let identity = MemberIdentity(cluster: "team/orders", clusterUID: "u1", incarnation: "i1", member: "m0")

    init() throws {
        root = try TemporaryDirectory("quarantine")
        quarantine = Quarantine(root: try MemberDirectory(root.path))
    }

    private func home(_ content: String) throws -> MemberDirectory {
        let home = try MemberDirectory(root.file("m0"))
        try home.claim(for: identity)
        try LocalFiles.makeDirectory("\(home.dataPath)/member")
        try writeTextFile("\(home.dataPath)/member/db", content)
        return home
    }

    @Test("A home is kept with a note (reason, actor, time); two homes of the same second get different names")
    func keepsBytes() throws {
        let now = Timestamp(secondsSinceEpoch: 1_700_000_000)
        for content in ["first", "second"] {
            let home = try home(content)
            let entry = try #require(
                try quarantine.take(home, reason: "member replaced: its data\nwas damaged", actor: "test", at: now))
            #expect(!LocalFiles.isDirectory(home.path))
            #expect(readTextFile("\(entry.path)/data/member/db") == content)
            #expect(entry.path.hasPrefix("\(root.path)/quarantine/20231114T221320Z-team.orders-m0"))
        }
        let entries = try quarantine.entries()
        #expect(entries.count == 2)
        for entry in entries {
            #expect(entry.owner == identity)
            #expect(entry.reason == "member replaced: its data\nwas damaged")
            #expect(entry.actor == "test" && entry.at == now && entry.origin == root.file("m0"))
        }
    }

    @Test("A missing home is not an error")
    func nothing() throws {
        #expect(try quarantine.take(try MemberDirectory(root.file("none")), reason: "r", actor: "a") == nil)
        try quarantine.destroy(try MemberDirectory(root.file("none")))
        #expect(try quarantine.entries().isEmpty)
        #expect(try quarantine.purge(olderThan: .zero).isEmpty)
    }

    @Test("Homes older than the limit and remaining files of deletions are purged")
    func purges() throws {
        let day = Duration.seconds(86_400)
        let now = Timestamp.now
        for age in [10, 5, 1] {
            _ = try quarantine.take(try home("\(age)"), reason: "r", actor: "a", at: now - day * age)
        }
        try LocalFiles.makeDirectory("\(quarantine.path)/.deleting-x/y")
        #expect(try quarantine.purge(olderThan: day * 4, now: now, uptime: .zero).isEmpty)
        let gone = try quarantine.purge(olderThan: day * 4, now: now + day / 4, uptime: day / 4)
        #expect(gone.map { Int(((now - $0.at) / day).rounded()) } == [10, 5])
        #expect(try quarantine.entries().map { readTextFile("\($0.path)/data/member/db") } == ["1"])
        #expect(directoryEntries(quarantine.path).count == 1)
    }

    @Test("Of copies, the newest complete one and newer partial one stay; other data is never deleted for them")
    func copies() throws {
        func take(_ text: String, _ copy: Quarantine.Copy?) throws {
            _ = try quarantine.take(try home(text), reason: text, actor: "a", copy: copy)
        }
        try take("own", nil)
        for (text, copy) in [("1", Quarantine.Copy.complete), ("2", .partial), ("3", .partial)] { try take(text, copy) }
        #expect(Set(try quarantine.entries().map(\.reason)) == ["own", "1", "3"])
        try take("4", .complete)
        #expect(Set(try quarantine.entries().map(\.reason)) == ["own", "4"])
    }

    @Test("Deletion removes all files, but not the targets of symbolic links")
    func destroys() throws {
        let home = try home("x")
        try writeTextFile(root.file("outside"), "kept")
        symlink(root.file("outside"), "\(home.dataPath)/link")
        try quarantine.destroy(home)
        #expect(directoryEntries(root.path) == ["outside", "quarantine"])
        #expect(directoryEntries(quarantine.path).isEmpty)
        #expect(readTextFile(root.file("outside")) == "kept")
    }

    @Test("The home of a running member is neither moved nor deleted")
    func refusesRunning() async throws {
        let member = try MemberFixture()
        let quarantine = Quarantine(root: try MemberDirectory(member.root.path))
        let supervisor = MemberSupervisor()
        let pid = try #require(await supervisor.ensureRunning(member.spec).pid)
        let refusal = NodeError.inUse(directory: member.directory.path, pid: pid)
        #expect(
            #expect(throws: NodeError.self) { try quarantine.take(member.directory, reason: "", actor: "") } == refusal)
        #expect(#expect(throws: NodeError.self) { try quarantine.destroy(member.directory) } == refusal)
        try await supervisor.stop(member.directory, grace: .zero, force: true)
        let entry = try #require(try quarantine.take(member.directory, reason: "r", actor: "a"))
        #expect(entry.owner == member.spec.identity)
    }
}
