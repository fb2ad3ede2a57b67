import Etcd
import Glibc
import Model
import TestSupport
import Testing

@testable import Archive

/// States of a cluster on their way from a storage to a file.
@Suite(.timeLimit(.minutes(10)))
struct StoredStatesTests {
    @Test(
        "A time belongs to the incarnation that was backed up before it; otherwise the record or a person decides",
        arguments: [
            (nil, "new", "new"), (nil, "gone", nil), (nil, nil, nil), (150, "new", "old"), (250, nil, "new"),
            (250, "old", "old"), (350, nil, "new"), (50, "new", "new"),
        ] as [(Int64?, String?, String?)])
    func incarnation(second: Int64?, present: String?, expected: String?) {
        let backups = [("old", 100), ("new", 200), ("new-unaccepted", 300)].map { name, second in
            var manifest = BackupManifest()
            (manifest.cluster.incarnation, manifest.finished) = (name, Timestamp(secondsSinceEpoch: Int64(second)))
            manifest.content.revision = Int64(second)
            return manifest
        }
        #expect(BackupChoice.incarnation(at: PastPoint(revision: 150), present: "new", among: backups) == "old")
        #expect(BackupChoice.incarnation(at: PastPoint(revision: 250), present: nil, among: backups) == nil)
        let point = PastPoint(time: second.map { Timestamp(secondsSinceEpoch: $0) })
        #expect(BackupChoice.incarnation(at: point, present: present, among: backups) == expected)
    }

    @Test("A state is exact from every kind of location and through frames; a cut or changed one leaves no file")
    func states() async throws {
        try await withLogSource { source in
            let (cluster, directory) = (source.log.cluster, source.directory)
            let origin = BackupPipeline.Origin(
                clusterID: source.clusterID, memberName: "m", memberID: 1, endpoint: "", etcdVersion: "3.4.23")
            let backup = try await BackupPipeline(
                storage: source.storage, writer: "test", form: StoredForm(compression: .zstd), scratch: directory
            ).run(BackupID(cluster: cluster, name: "b1"), from: origin, try await source.client.snapshot())
            let (own, last) = (backup.content.revision, backup.content.revision + 3)
            for number in 0..<3 { try await source.client.put("later-\(number)", "value") }
            try await source.record(after: own, through: last)

            func feed(_ path: String, _ point: PastPoint? = nil) async throws -> StatePart.Feed {
                let found = try await BackupLocation(
                    path.split(separator: "/").map(String.init), cluster: nil, namespace: nil
                ) {
                    try DirectoryStorage(path: "/" + $0.joined(separator: "/"))
                }
                return StoredStates(of: found.cluster, namespace: found.namespace, in: found.storage, keys: nil)
                    .feed(at: point ?? found.point)
            }
            let place = try source.archive.location(of: backup.id)
            let incarnation = "\(source.backups)/\(try cluster.key())"
            #expect(try await ChildProcess.run("/bin/cp", ["-r", incarnation, "\(directory)/copy"]).status == 0)
            let cases: [(String, PastPoint?, Int64)] = [
                (place, nil, own), (place, PastPoint(revision: own + 1, backup: "b1"), own + 1),
                (source.backups, nil, last),
                (incarnation, nil, last), ("\(directory)/copy", nil, last), ("\(directory)/copy/b1", nil, own),
            ]
            for (index, (path, point, revision)) in cases.enumerated() {
                let state = try await StateFile.export(try await feed(path, point), to: "\(directory)/\(index).db")
                try DatabaseFile(path: "\(directory)/\(index).db").verifyTrailer()
                #expect(state.summary.revision == revision, "\(path)")
                #expect(try await source.client.hashKV(revision: revision).hash == state.summary.hash.hash, "\(path)")
            }

            var (bytes, parts) = ([UInt8](), [StatePart]())
            try await feed(source.backups)(false, { bytes += $0.frame })
            while let part = try StatePart.take(from: &bytes) { parts.append(part) }
            let target = "\(directory)/sent/db"
            mkdir("\(directory)/sent", 0o700)
            func write(_ parts: [StatePart]) async throws -> Int64 {
                try await StateFile.write(
                    { _, take in for part in parts { try await take(part) } }, to: target, isSnapshot: false
                )
                .summary.revision
            }
            var other = try await StateFile.head(of: try await feed(source.backups)).plan
            other.backup.content.hashKV += 1
            let failure = ArchiveError(.wrongKey, "the backup", "it has another key")
            var frame = StatePart.failure(failure).frame
            #expect(try StatePart.take(from: &frame) == .failure(failure))
            let broken: [[StatePart]] = [
                parts.dropLast(), parts.prefix(2) + [.end], [parts[0]] + parts.dropFirst(2),
                [.plan(other)] + parts.dropFirst(), parts.dropLast() + [.failure(failure)],
            ]
            for parts in broken {
                await #expect(throws: ArchiveError.self) { try await write(parts) }
                #expect(directoryEntries("\(directory)/sent").isEmpty)
            }
            #expect(try await write(parts) == last)
            let beyond = try await feed(place, PastPoint(revision: last + 1))
            #expect(
                await #expect(throws: ArchiveError.self) { try await StateFile.head(of: beyond) }?.code == .incomplete)
        }
    }
}

extension StoredStates {
    init(of cluster: String, namespace: String, in storage: any BackupStorage, keys: BackupKeyring?) {
        self.init(StateReader(of: cluster, namespace: namespace, in: storage, trust: StorageTrust(keys: keys)))
    }
}
