import Etcd
import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Hosts

/// Restores data directories from real snapshots.
@Suite(.timeLimit(.minutes(10)))
struct DataDirectoryRestoreTests {
    private struct Refused: Error {}

    private static func restore(in directory: TemporaryDirectory, of snapshot: String) async throws
        -> DataDirectoryRestore
    {
        let binary = try await EtcdBinaries(directories: [#require(RealEtcd.Version.v3_4.directory)]).find("3.4")
        let peer = "http://127.0.0.1:1"
        let spec = MemberSpec(
            identity: MemberIdentity(cluster: "default/copy", clusterUID: "u", incarnation: "i", member: "copy-0"),
            version: "3.4", clientURL: "http://127.0.0.1:2", peerURL: peer,
            initialCluster: [.init(name: "copy-0", url: peer)], mustHoldData: true)
        let home = try MemberDirectory(directory.file("copy-0"))
        return DataDirectoryRestore(
            spec: PlacedMember(spec, binary: binary.path, directory: home), snapshot: snapshot,
            etcdVersion: binary.version)
    }

    static func withSnapshot(_ body: (TemporaryDirectory, String) async throws -> Void) async throws {
        try await withRealEtcd { etcd in
            let directory = try TemporaryDirectory("restore")
            let snapshot = directory.file("snapshot.db")
            let saved = try await ChildProcess.run(
                "/usr/bin/etcdctl", ["--endpoints", etcd.endpoints[0], "snapshot", "save", snapshot],
                environment: [
                    "PATH": "/usr/bin:/bin", "ETCDCTL_API": "3", "ETCDCTL_COMMAND_TIMEOUT": "20s",
                    "ETCDCTL_DIAL_TIMEOUT": "20s",
                ])
            #expect(saved.status == 0, "\(saved)")
            try await body(directory, snapshot)
        }
    }

    @Test("A data directory is complete and created once; a failed verification leaves no files")
    func whole() async throws {
        try await Self.withSnapshot { directory, snapshot in
            let restore = try await Self.restore(in: directory, of: snapshot)
            let home = restore.spec.directory
            await #expect(throws: Refused.self) { try await restore.run { _, _ in throw Refused() } }
            #expect(!home.holdsData && !LocalFiles.isDirectory(home.dataPath))
            #expect(directoryEntries(home.path).allSatisfy { !$0.hasPrefix("restoring-") })
            try await restore.run { path, _ in #expect(LocalFiles.size(path) ?? 0 > 0) }
            #expect(home.holdsData && home.hasHeldData)
            let stored = try DatabaseFile(path: home.databasePath).storedMembers()
            #expect(stored.members.map(\.name) == ["copy-0"] && stored.leftovers.isEmpty)
            let before = LocalFiles.size(home.databasePath)
            unlink(snapshot)
            // The finished directory is only verified again. This does not need the snapshot.
            try await restore.run { _, _ in }
            #expect(LocalFiles.size(home.databasePath) == before)
        }
    }

    @Test("Only a snapshot that has not changed since its verification skips the next one, and only a backup is moved")
    func shortcut() async throws {
        try await Self.withSnapshot { directory, snapshot in
            let verified = VerifiedSnapshots()
            #expect(verified.use(of: snapshot, isNeededElsewhere: false) == nil)
            verified.note(snapshot, isBackup: false)
            #expect(verified.use(of: snapshot, isNeededElsewhere: false) == .copy)
            verified.note(snapshot, isBackup: true)
            #expect(verified.use(of: snapshot, isNeededElsewhere: true) == .copy)
            var restore = try await Self.restore(in: directory, of: snapshot)
            restore.shortcut = verified.use(of: snapshot, isNeededElsewhere: false)
            try await restore.run { _, _ in }
            #expect(restore.spec.directory.holdsData && LocalFiles.size(snapshot) == nil)
            try writeTextFile(snapshot, "another file")
            #expect(verified.use(of: snapshot, isNeededElsewhere: false) == nil)
        }
    }

    @Test("A finished data directory that fails a later verification is created again from the snapshot")
    func damagedLater() async throws {
        try await Self.withSnapshot { directory, snapshot in
            let restore = try await Self.restore(in: directory, of: snapshot)
            let database = restore.spec.directory.databasePath
            try await restore.run { _, _ in }
            let size = LocalFiles.size(database)
            try writeTextFile(database, "damaged")
            try await restore.run { path, _ in
                guard LocalFiles.size(path) == size else { throw Refused() }
            }
            #expect(LocalFiles.size(database) == size)
            #expect(directoryEntries(restore.spec.directory.path).allSatisfy { !$0.hasPrefix("restoring-") })
        }
    }

    @Test("A damaged snapshot is rejected because of its checksum")
    func damaged() async throws {
        try await Self.withSnapshot { directory, snapshot in
            let descriptor = open(snapshot, O_RDWR | O_CLOEXEC)
            var byte: UInt8 = 0xa5
            #expect(pwrite(descriptor, &byte, 1, 9000) == 1)
            close(descriptor)
            let restore = try await Self.restore(in: directory, of: snapshot)
            let error = await #expect(throws: NodeError.self) { try await restore.run { _, _ in } }
            guard case .restoreFailed(_, let words) = error else {
                Issue.record("\(String(describing: error))")
                return
            }
            #expect(words.contains("SHA-256"), "\(words)")
            #expect(!LocalFiles.isDirectory(restore.spec.directory.dataPath))
        }
    }

    @Test("A snapshot that is gone or torn must be fetched again", arguments: [false, true])
    func lost(isTorn: Bool) async throws {
        let directory = try TemporaryDirectory("restore")
        if isTorn { try writeFile([UInt8](repeating: 0, count: 9000), to: directory.file("snapshot.db")) }
        let restore = try await Self.restore(in: directory, of: directory.file("snapshot.db"))
        let error = await #expect(throws: NodeError.self) { try await restore.run { _, _ in } }
        guard case .restoreFailed = error else {
            Issue.record("\(String(describing: error))")
            return
        }
    }

    @Test("The temporary directory that a killed controller has left is removed")
    func outlived() async throws {
        try await Self.withSnapshot { directory, snapshot in
            let restore = try await Self.restore(in: directory, of: snapshot)
            let home = restore.spec.directory
            try home.claim(for: restore.spec.identity)
            let draft = "\(home.path)/restoring-old"
            try LocalFiles.makeDirectory(draft)
            try await restore.run { _, _ in }
            #expect(home.holdsData && directoryEntries(home.path).allSatisfy { !$0.hasPrefix("restoring-") })
        }
    }
}
