import Model
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(180)))
struct ControllerHeapTests {
    /// Each round is a backup, a read of the past and a restore.
    private static let rounds = 334
    /// The rounds whose lowest heap is compared, because the store drops its changes in memory only in large steps.
    private static let window = 50

    @Test(
        "The heap stays flat over 1,000 backups, restores and reads of the past, and shrinks afterwards",
        .enabled(if: Soak.isLong, "only in make soak"))
    func flatLine() async throws {
        try await ControllerFixture.run { fixture, controller in
            let pid = controller.pid
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            try await fixture.waitForCluster("orders")
            try await fixture.succeed("load", "orders", "--keys", "60000")
            let before = try Self.heapMiB(of: pid)
            var line: [Int] = []
            for round in 0..<Self.rounds {
                try await Self.useBackup("round\(round)", in: fixture)
                line.append(try Self.heapMiB(of: pid))
            }
            print("The heap in MiB: \(before) before, then \(line)")

            // The first window fills the caches.
            let early = try #require(line.dropFirst(Self.window).prefix(Self.window).min())
            let late = try #require(line.suffix(Self.window).min())
            #expect(late <= early + 8)
            // The last unpacked backup is kept for two minutes.
            try await eventually("the heap is at most 40 MiB above \(before) MiB", timeout: .seconds(180)) {
                try Self.heapMiB(of: pid) <= before + 40
            }
        }
    }

    /// Makes a backup, reads and restores it, and deletes the backup and the copy with their data.
    private static func useBackup(_ name: String, in fixture: ControllerFixture) async throws {
        try await fixture.succeed("backup", "orders", "--name", name)
        let keys = try await fixture.succeed("keys", "orders", "--from-backup", name, "--limit", "10", "-o", "name")
        #expect(keys.split(separator: "\n").count == 10)
        try await fixture.succeed("restore", name, "--from-backup", name, "--size", "1")
        try await fixture.patch(EtcdCluster.self, name, ["spec": ["deletionPolicy": "Delete"]])
        try await fixture.succeed("delete", "ec", name, "--unprotect")
        try await fixture.patch(EtcdBackup.self, name, ["spec": ["deletionPolicy": "Delete"]])
        try await fixture.succeed("delete", "eb", name)
    }

    /// The resident memory without the pages of files.
    private static func heapMiB(of pid: Int32) throws -> Int {
        let lines = (readTextFile("/proc/\(pid)/status") ?? "").split(separator: "\n")
        let fields = lines.first { $0.hasPrefix("RssAnon:") }?.split(whereSeparator: \.isWhitespace) ?? []
        guard fields.count == 3, let kibibytes = Int(fields[1]) else {
            throw TestSupportError("The process \(pid) reports no RssAnon.")
        }
        return kibibytes / 1024
    }
}
