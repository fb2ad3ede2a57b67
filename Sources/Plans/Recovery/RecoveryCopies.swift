import Inspectors
import Model

/// The question whether a survivor has the last writes of another copy, up to the revision that both reach.
package struct SharedWritesQuestion: Hashable, Sendable {
    /// The survivor whose writes are looked for; nil for the backup.
    package let source: String?
    package let survivor: String
    package let revision: Int64
}

/// The copies that are left of a Local cluster, as `DataChoice` compares them.
struct RecoveryCopies {
    enum Copy: Equatable {
        case member(RecoveryEvidence.Survivor)
        case backup(RecoveryEvidence.StoredBackup)

        var name: String {
            switch self {
            case .member(let survivor): survivor.name
            case .backup(let backup): backup.name
            }
        }

        var revision: Int64 {
            switch self {
            case .member(let survivor): survivor.data.revision
            case .backup(let backup): backup.reach
            }
        }
    }

    /// Of copies with the same writes, the earlier one is preferred.
    let all: [Copy]
    /// The answers; a question has none if a compaction hides it, or if a copy could not be read.
    let isShared: [SharedWritesQuestion: Bool]
    /// Whether the members are known to have left the history of the backups.
    let wentBack: Bool

    /// The copies, the one that loses the writes of the fewest others first.
    var ordered: [Copy] {
        let counts: [Int] = all.map { losers(keeping: $0).count }
        return all.indices.sorted { (counts[$0], $0) < (counts[$1], $1) }.map { all[$0] }
    }

    var questions: [SharedWritesQuestion] {
        all.indices.flatMap { index in all[..<index].compactMap { question(about: $0, all[index]) } }
    }

    func losers(keeping kept: Copy) -> [Copy] { DataChoice.losers(keeping: kept, among: all, ownWrites: ownWrites) }

    /// The copies of another history: each of them and this one may have own writes.
    func rivals(of copy: Copy) -> [Copy] { losers(keeping: copy).filter { ownWrites(of: copy, beside: $0).mayExist } }

    private func ownWrites(of copy: Copy, beside other: Copy) -> OwnWrites {
        let measured: OwnWrites =
            switch areOfOneHistory(copy, other) {
            case true?: copy.revision > other.revision ? .proven : .disproven
            case false?: .proven
            case nil: .unknown
            }
        return OwnWrites(
            measured: measured, kinship: kinship(of: copy, to: other), revision: copy.revision,
            otherRevision: other.revision)
    }

    /// Whether one copy is a beginning of the other one; nil if no comparison shows it.
    private func areOfOneHistory(_ one: Copy, _ other: Copy) -> Bool? {
        sameHash(one, other) ?? question(about: one, other).flatMap { isShared[$0] }
    }

    /// Nil unless the hashes of two copies answer for all their writes.
    private func sameHash(_ one: Copy, _ other: Copy) -> Bool? {
        switch (one, other) {
        case (.member(let first), .member(let second)):
            let isComparable: Bool =
                one.revision == other.revision && first.data.compactRevision == second.data.compactRevision
            return isComparable ? first.data.hashKV == second.data.hashKV : nil
        case (.member(let survivor), .backup(let backup)), (.backup(let backup), .member(let survivor)):
            // Another hash can be that of another compaction.
            let isSame: Bool =
                !backup.isFormer && backup.reach == backup.revision && backup.revision == survivor.data.revision
                && backup.hashKV == survivor.data.hashKV
            return isSame ? true : nil
        case (.backup, .backup): return nil
        }
    }

    private func question(about one: Copy, _ other: Copy) -> SharedWritesQuestion? {
        let revision: Int64 = min(one.revision, other.revision)
        guard revision > 1, sameHash(one, other) == nil else { return nil }
        switch (one, other) {
        case (.member, .member):
            // No compaction has removed the last writes of the shorter copy.
            let isShorter: Bool = (one.revision, one.name) < (other.revision, other.name)
            return SharedWritesQuestion(
                source: isShorter ? one.name : other.name, survivor: isShorter ? other.name : one.name,
                revision: revision)
        case (.member(let survivor), .backup(let backup)), (.backup(let backup), .member(let survivor)):
            return backup.isFormer
                ? nil : SharedWritesQuestion(source: nil, survivor: survivor.name, revision: revision)
        case (.backup, .backup): return nil
        }
    }

    private func kinship(of copy: Copy, to other: Copy) -> OwnWrites.Kinship {
        switch (copy, other) {
        case (.backup(let backup), _): return backup.isFormer ? .source : wentBack ? .unknown : .sameHistory
        case (_, .backup(let backup)): return backup.isFormer ? .successor : wentBack ? .unknown : .sameHistory
        case (.member(let first), .member(let second)):
            // A later leader may have replaced the end of a longer log.
            let (longer, shorter): (RecoveryEvidence.Survivor, RecoveryEvidence.Survivor) =
                copy.revision > other.revision ? (first, second) : (second, first)
            let mayBeReplaced: Bool =
                copy.revision != other.revision && !longer.data.isLogDamaged && longer.data.term < shorter.data.term
            return mayBeReplaced ? .unknown : .sameHistory
        }
    }
}
