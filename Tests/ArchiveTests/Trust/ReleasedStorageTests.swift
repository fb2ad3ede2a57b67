import Etcd
import Model
import TestSupport
import Testing

@testable import Archive

/// The fixture is a storage of the release f3725145, whose cluster got its key at revision 3.
@Suite(.timeLimit(.minutes(5)))
struct ReleasedStorageTests {
    @Test("Each revision of a released storage is restored with a warning, and after a sealing without one")
    func restores() async throws {
        try await withTemporaryDirectory { directory in
            let fixture = "\(Project.root)/Tests/Fixtures/Released/data/f3725145-storage.tar.gz"
            let tar = try await ChildProcess.run("/bin/tar", ["-C", directory, "--no-same-owner", "-xzf", fixture])
            try #require(tar.status == 0, "\(tar.errors)")
            let storage = try DirectoryStorage(path: "\(directory)/backups")
            let keys = try BackupKeyring(
                entries: ["k1": Array("0123456789abcdef0123456789abcdef".utf8), "current": Array("k1".utf8)],
                source: "test")
            let states = StoredStates(of: "prod", namespace: "default", in: storage, keys: keys)
            for isSealed in [false, true] {
                for revision: Int64 in 2...5 {
                    let feed = states.feed(at: PastPoint(revision: revision))
                    let state = try await StateFile.export(feed, to: "\(directory)/\(isSealed)-\(revision).db")
                    #expect(state.summary.revision == revision && state.summary.liveKeys == Int(revision) - 1)
                    #expect(state.plan.warnings.contains { $0.contains("authenticate") } == !isSealed, "\(revision)")
                }
                let id = "cdf818194e3a8c32"
                var sealer = StorageSealer(
                    ClusterObjects(in: storage, namespace: "default", name: "prod", owners: [id: id]), keys: keys)
                sealer.scratch = directory
                let tally = try await sealer.run()
                #expect(tally.left == 0 && tally.sealed == (isSealed ? 0 : 4), "\(tally)")
            }
        }
    }
}
