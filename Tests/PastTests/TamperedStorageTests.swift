import Etcd
import Model
import Past
import TestSupport
import Testing

@testable import Archive

/// Changes an encrypted storage as anyone can who may write there, and takes each way back without a controller.
@Suite(.timeLimit(.minutes(20)))
struct TamperedStorageTests {
    /// What a way back has given.
    private struct Answer {
        let revision: Int64
        let keys: [[UInt8]: [UInt8]]
        let warning: String
    }

    /// The readers behind members and exports, new clusters, and keys.
    private enum Way: CaseIterable { case file, cluster, keys }

    @Test("Each way back gives the right state, or names what it could not prove")
    func property() async throws {
        try await RecordedCluster.run(isSealed: true) { cluster in
            let vault = try await TamperedVault(of: cluster)
            let seed = TestSeed.of("tampered storages")
            var outcomes: Set<String> = []
            for round in 0..<Soak.rounds(60, long: 3000) {
                var random = SeededRandom(seed: seed &+ UInt64(round))
                var files = vault.files
                // The first round shows that an intact storage gives each state without a word.
                let changes = try (0..<(round == 0 ? 0 : 1 + round % 4)).map { _ in try vault.tamper(&files, &random) }
                try vault.store(files)
                let revision = Int64.random(in: TamperedVault.first...TamperedVault.last, using: &random)
                let time = RecordedCluster.time(of: revision)
                let points = [PastPoint(), PastPoint(revision: revision), PastPoint(time: time)]
                for (way, point) in Way.allCases.flatMap({ way in points.map { (way, $0) } }) {
                    let isLatest = point == PastPoint()
                    // A read of keys always names its point.
                    guard way != .keys || !isLatest else { continue }
                    let context = Comment(rawValue: "round \(round), \(way), \(point): \(changes)")
                    guard let answer = try await take(way, to: point, cluster) else {
                        #expect(round > 0, context)
                        outcomes.insert("refused")
                        continue
                    }
                    let wanted = isLatest ? TamperedVault.last : revision
                    let isOwn = answer.keys == vault.states[answer.revision]
                    outcomes.insert(isOwn && answer.revision == wanted ? "right" : isOwn ? "older" : "other")
                    if round == 0 { #expect(answer.warning.isEmpty, "\(context) \(answer.warning)") }
                    if !isOwn {
                        let isNamed = answer.warning.contains("authenticate")
                        #expect(isNamed, "\(context) \(answer.warning)")
                    } else if answer.revision != wanted {
                        let isTakenBack = isLatest && !vault.hasObjects(after: answer.revision, in: files)
                        #expect(!answer.warning.isEmpty || isTakenBack, "\(context): revision \(answer.revision)")
                    }
                }
            }
            #expect(outcomes.isSuperset(of: ["right", "refused"]))
        }
    }

    @Test("Withdrawn data that has lost its marks and all later backups is named, as long as one later segment is left")
    func lostWithdrawal() async throws {
        try await RecordedCluster.run(isSealed: true) { cluster in
            let vault = try await TamperedVault(of: cluster)
            let earlier = vault.files.filter { !$0.key.contains("-r22-") && !$0.key.contains("-r34-") }
            let unmarked = earlier.filter { !$0.key.contains("withdrawn") }
            let point = PastPoint(revision: 18)
            for way in Way.allCases {
                try vault.store(earlier)
                let marked = try #require(try await take(way, to: point, cluster))
                #expect(
                    marked.keys == vault.states[18] && !marked.warning.contains("mark is gone"),
                    "\(way) \(marked.warning)")
                for lost in [[], ["log/0000000000000000037"], ["log/000000000000000002", "log/0000000000000000031"]] {
                    try vault.store(unmarked.filter { !lost.contains(where: $0.key.hasPrefix) })
                    let answer = try #require(try await take(way, to: point, cluster))
                    #expect(answer.keys != vault.states[18], "\(way)")
                    #expect(answer.warning.contains("-r18-00000000, but the mark is gone"), "\(way) \(answer.warning)")
                }
                try vault.store(earlier.filter { !$0.key.hasPrefix("log/withdrawn") })
                let replayed = try #require(try await take(way, to: point, cluster))
                #expect(replayed.warning.contains("revisions 17 to 18, but the mark"), "\(way) \(replayed.warning)")
                // Retention removes withdrawn objects together with their marks.
                let wrong = ["-r18-"] + (Int64(16)...18).map { "\(LogSegmentName(after: $0, through: $0 + 1))" }
                try vault.store(unmarked.filter { file in !wrong.contains { file.key.contains($0) } })
                let pruned = try #require(try await take(way, to: point, cluster))
                #expect(pruned.keys == vault.states[18] && pruned.warning.isEmpty, "\(way) \(pruned.warning)")
            }
        }
    }

    /// The answer of a way back; nil if it refuses.
    private func take(_ way: Way, to point: PastPoint, _ cluster: RecordedCluster) async throws -> Answer? {
        let path = "\(cluster.directory)/state.db"
        defer { removeTree(path) }
        let storage = cluster.place.storage
        let keys = cluster.place.trust.keys
        let states = StoredStates(cluster.place.reader)
        do {
            switch way {
            case .file:
                let state = try await StateFile.write(states.feed(at: point), to: path, isSnapshot: false)
                return try answer(in: path, state.plan.warnings.joined())
            case .cluster:
                var reader = states.reader
                try await reader.list(for: StateWish(point))
                let choice = try await reader.found(StateWish(point)).choice
                try await BackupArchive(storage: storage, scratch: cluster.directory, keys: keys)
                    .fetch(choice.backup.id, to: path)
                var log = ChangeLog(of: RecordedCluster.id, in: storage, keys: keys)
                try log.follow(choice.route.sizes)
                _ = try await log.replay(
                    through: choice.revision, onto: path, etcdVersion: choice.backup.etcdVersion, after: choice.backup
                )
                return try answer(in: path, choice.warnings.joined())
            case .keys:
                let content = try await cluster.reader().content(
                    of: [.all], at: point, in: cluster.place, limit: 1 << 20
                ) { _ in true }
                return Answer(
                    revision: content.source.revision,
                    keys: Dictionary(uniqueKeysWithValues: content.keys.map { ($0.key, $0.value) }),
                    warning: content.source.warnings.joined(separator: "\n"))
            }
        } catch let error where error is ArchiveError || error is KeyReadingError {
            return nil
        }
    }

    private func answer(in path: String, _ warning: String) throws -> Answer {
        let file = try DatabaseFile(path: path)
        var keys: [[UInt8]: [UInt8]] = [:]
        try file.forEachRecord { (record) throws(DatabaseError) in
            keys[Array(record.content.key)] = Array(record.content.value)
        }
        return Answer(revision: try file.summary().revision, keys: keys, warning: warning)
    }
}
