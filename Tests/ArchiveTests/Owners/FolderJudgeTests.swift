import Etcd
import Model
import TestSupport
import Testing

@testable import Archive

/// Which record may use a folder; a second etcd with the same first keys stands for a cluster with the same ID.
@Suite(.serialized, .timeLimit(.minutes(10)))
struct FolderJudgeTests {
    private static let first = WriterStamp(record: "first")
    private static let second = WriterStamp(record: "second")

    @Test(
        "A new record gets a folder only if its cluster continues the backup and the log",
        arguments: [
            // The writes in the log, those of the new cluster, whether it has the same address, and the result.
            ("a=1 b=1", "a=1 b=1", false, "own"), ("a=1 b=1", "a=1 b=1 -a b=2", false, "own"),
            ("a=1 b=1", "a=1", true, "another"), ("a=1 b=1", "a=2 b=1", true, "another"),
            ("a=1 b=1", "a=2 b=1 c=1", true, "another"), ("a=1 b=1", "a=1 b=1 a=2 c=1 compact", false, "own"),
            ("a=1 b=1", "a=1 b=1 a=2 b=2 compact", true, "own"),
            ("a=1 b=1", "a=1 b=1 a=2 b=2 compact", false, "unproven"),
            ("a=1 b=1", "a=2 b=1 c=1 compact", true, "another"), ("a=1 b=1", "a=1 a=2 a=3 compact", true, "another"),
            ("a=1", "a=1 -a -/ c=1 compact", true, "unproven"), ("-/", "-/", true, "own"),
            ("-/", "-/", false, "unproven"),
        ])
    func newcomer(logged: String, live: String, hasSameAddress: Bool, expected: String) async throws {
        try await withLogSource { owner in
            try await Self.backUp(owner, "b1", into: owner, as: Self.first)
            try await owner.record(after: owner.base, through: try await Self.play(logged, at: owner))
            try await withLogSource { other in
                try await Self.play(live, at: other)
                let addresses = (hasSameAddress ? owner : other).etcd.endpoints
                let standing = try await Self.judge(other, in: owner, as: Self.second, addresses: addresses)
                #expect(Self.word(for: standing) == expected, "\(standing.state)")
                #expect(standing.stamp.follows(Self.first) == (expected == "own"))
                #expect(try await Self.folder(of: owner).isShared == false)
            }
        }
    }

    @Test("A stamp or the record of a backup is enough, without a request to the cluster", arguments: [true, false])
    func token(isStamped: Bool) async throws {
        try await withLogSource { owner in
            try await Self.backUp(owner, "b1", into: owner, as: isStamped ? Self.first : nil)
            let end = try await Self.play("a=1", at: owner)
            try await owner.record(after: owner.base, through: end)
            try await owner.etcd.stop(0)
            let standing = try await Self.judge(owner, in: owner, as: Self.first, made: isStamped ? [] : ["b1"])
            #expect(standing.state == .own)
            #expect(standing.stamp.covers(nil, through: end) == !isStamped)
        }
    }

    @Test("The backup of another writer marks the folder only if it has other data", arguments: [true, false])
    func sharing(isStamped: Bool) async throws {
        try await withLogSource { owner in
            try await withLogSource { twin in
                try await Self.backUp(owner, "b1", into: owner, as: Self.first)
                try await Self.backUp(twin, "b2", into: owner, as: isStamped ? Self.second : nil)
                #expect(try await Self.judge(owner, in: owner, as: Self.first).state == .own)
                try await Self.play("a=1", at: owner)
                try await Self.play("a=2", at: twin)
                try await Self.backUp(twin, "b3", into: owner, as: isStamped ? Self.second : nil)
                #expect(Self.word(for: try await Self.judge(owner, in: owner, as: Self.first)) == "shared")
                #expect(
                    Self.word(for: try await Self.judge(twin, in: owner, as: Self.second, made: ["b2", "b3"]))
                        == "shared")
                #expect(
                    Self.word(for: try await Self.judge(owner, in: owner, as: WriterStamp(record: "new"))) == "unproven"
                )
                let writers = await FolderWriters(
                    of: orders, in: try await owner.archive.backups(of: orders), owner.storage, record: nil)
                #expect(writers.foreign == (isStamped ? ["b2", "b3"] : []) && writers.warning != nil)
            }
        }
    }

    @Test("Of two records that find a folder empty, one stores its backup, and the claim names it")
    func race() async throws {
        try await withLogSource { source in
            try await Self.backUp(source, "b1", into: source, as: Self.first, isFirst: true)
            let error = await #expect(throws: ArchiveError.self) {
                try await Self.backUp(source, "b2", into: source, as: Self.second, isFirst: true)
            }
            #expect(error?.isRetryable == true)
            #expect(try await Self.folder(of: source).names == ["b1"])
            #expect(try await BackupClaim.read(of: orders, in: source.storage)?.record == Self.first.writer)
        }
    }

    @Test("A first backup that ends after that of another record is not stored, also if it has the claim")
    func slowUpload() async throws {
        try await withLogSource { source in
            try await BackupClaim.take(
                source.clusterID.text, of: orders, in: source.storage, writer: "test", stamp: Self.first)
            try await Self.backUp(source, "b2", into: source, as: Self.second, foundNoBackup: true)
            let error = await #expect(throws: ArchiveError.self) {
                try await Self.backUp(source, "b1", into: source, as: Self.first, isFirst: true, foundNoBackup: true)
            }
            #expect(error?.isRetryable == true)
            #expect(try await source.storage.list(below: BackupID(cluster: orders, name: "b1").key()).isEmpty)
            // A record is not its own rival.
            try await Self.backUp(source, "b3", into: source, as: Self.second, foundNoBackup: true)
            #expect(try await Self.folder(of: source).names == ["b2", "b3"])
        }
    }

    @Test(
        "A segment that exists is taken only if it has the same changes, and a replay refuses that of another cluster")
    func segments() async throws {
        try await withLogSource { owner in
            try await withLogSource { twin in
                let backup = try await Self.backUp(owner, "b1", into: owner, as: Self.first)
                let end = try await Self.play("a=1", at: owner)
                try await Self.play("a=2 b=2", at: twin)
                try await Self.refill(owner, into: owner, through: end, as: Self.first)
                try await Self.refill(owner, into: owner, through: end, as: Self.second)
                #expect(try await Self.folder(of: owner).isShared == false)
                let error = await #expect(throws: ArchiveError.self) {
                    try await Self.refill(twin, into: owner, through: end, as: Self.second)
                }
                #expect(error?.code == .fenced)
                #expect(try await Self.folder(of: owner).isShared)

                let own = try await Self.lastSegment(of: owner)
                var trail = WriterTrail(after: backup)
                try trail.add(own)
                #expect(trail.doubt == nil && own.stamp == Self.first)
                // An earlier release gives no stamp, so only the common revision shows the other cluster.
                try await Self.refill(twin, into: twin, through: end + 1, as: nil)
                let unstamped = try await Self.lastSegment(of: twin)
                #expect(throws: ArchiveError.self) { try trail.add(unstamped) }
                trail = WriterTrail(after: backup)
                try trail.add(unstamped)
                #expect(trail.doubt != nil)
                #expect(try await Self.proof(owner, in: owner).contradiction(in: unstamped) != nil)
                #expect(try await Self.proof(twin, in: owner).contradiction(in: unstamped) == nil)

                var other = backup
                other.stamp = Self.second
                trail = WriterTrail(after: other)
                #expect(throws: ArchiveError.self) { try trail.add(own) }
            }
        }
    }

    @Test(
        "A restore distinguishes the backups of the owner from others, and warns of those that it cannot place",
        arguments: [
            // The stamps of the backups, oldest first; the owner; the foreign backups; whether it warns.
            ("a b a", "", "1", false), ("a b a", "b", "0 2", false), ("a b:5:a c:9:b", "c", "", false),
            ("- -", "", "", false), ("- a:5:0", "", "", false), ("- a", "", "", true), ("a:5:0 -", "", "", true),
        ])
    func writers(stamps: String, owner: String, foreign: String, warns: Bool) {
        let backups = stamps.split(separator: " ").enumerated().map { index, text in
            var backup = BackupManifest()
            backup.name = "\(index)"
            backup.finished = Timestamp(secondsSinceEpoch: Int64(index))
            backup.stamp = WriterStamp(text: String(text))
            return backup
        }
        let writers = FolderWriters(backups, isShared: false, owners: [owner])
        #expect(writers.foreign.sorted().joined(separator: " ") == foreign)
        #expect((writers.warning != nil) == warns)
    }

    @Test("A stamp covers its predecessors up to the proven revision, and survives its text")
    func stamps() {
        let successor = Self.second.continuing([Self.first.continuing([nil], through: 5)], through: 9)
        #expect(WriterStamp(text: successor.description) == successor && WriterStamp(text: "a:$(id)") == nil)
        #expect(successor.covers(Self.first, through: 9) && successor.covers(nil, through: 9))
        #expect(!successor.covers(Self.first, through: 10) && !Self.first.covers(successor, through: 1))
        // Two clusters that have shared a folder under an earlier release are still not related.
        #expect(!Self.first.continuing([nil], through: 5).isRelated(to: Self.second.continuing([nil], through: 5)))
    }

    /// Performs `KEY=VALUE`, `-PREFIX` and `compact`, and returns the revision.
    @discardableResult
    private static func play(_ script: String, at source: LogSource) async throws -> Int64 {
        for step in script.split(separator: " ") {
            let parts = step.split(separator: "=").map(String.init)
            if parts.count == 2 {
                try await source.client.put(parts[0], parts[1])
            } else if step == "compact" {
                try await source.etcd.etcdctl("compact", "\(try await source.client.latestRevision())")
            } else {
                try await source.etcd.etcdctl("del", "--prefix", String(step.dropFirst()))
            }
        }
        return try await source.client.latestRevision()
    }

    @discardableResult
    private static func backUp(
        _ source: LogSource, _ name: String, into place: LogSource, as stamp: WriterStamp?, isFirst: Bool = false,
        foundNoBackup: Bool = false
    ) async throws -> BackupManifest {
        var origin = BackupPipeline.Origin(
            clusterID: place.clusterID, memberName: "m", memberID: 1, endpoint: source.etcd.endpoints[0],
            etcdVersion: "3.4.23")
        origin.stamp = stamp
        origin.isFirst = isFirst
        origin.foundNoBackup = foundNoBackup
        return try await BackupPipeline(storage: place.storage, writer: "test", scratch: source.directory).run(
            BackupID(cluster: orders, name: name), from: origin, try await source.client.snapshot())
    }

    /// Stores one segment with all changes after the first keys.
    private static func refill(_ source: LogSource, into place: LogSource, through: Int64, as stamp: WriterStamp?)
        async throws
    {
        var log = place.log
        log.stamp = stamp
        try await source.recorder(interval: .seconds(1), in: log).refill(
            after: source.base, through: through, notBefore: nil, notAfter: .now)
    }

    private static func lastSegment(of place: LogSource) async throws -> LogSegment {
        let index = try await place.log.index()
        let name = try #require(index.names.last)
        return try await place.log.read(name, at: try #require(index.object(of: name)).key)
    }

    private static func folder(of place: LogSource) async throws -> FolderContents {
        FolderContents(of: orders, in: try await place.archive.backups(of: orders))
    }

    private static func proof(_ source: LogSource, in place: LogSource, addresses: [String] = []) -> DataProof {
        DataProof(in: place.storage, trust: StorageTrust(keys: nil), scratch: source.directory, addresses: addresses) {
            EtcdEndpoints(source.client)
        }
    }

    private static func judge(
        _ source: LogSource, in place: LogSource, as stamp: WriterStamp, made: Set<String> = [],
        addresses: [String] = []
    ) async throws -> FolderStanding {
        var applicant = FolderApplicant(stamp: stamp, created: .now)
        applicant.made = made
        return try await FolderJudge(applicant, proof: proof(source, in: place, addresses: addresses), at: .now)
            .standing(in: try await folder(of: place))
    }

    private static func word(for standing: FolderStanding) -> String {
        switch standing.state {
        case .taken(let reason): reason.hasPrefix("it belongs") ? "another" : "unproven"
        case .shared: "shared"
        default: "\(standing.state)"
        }
    }
}
