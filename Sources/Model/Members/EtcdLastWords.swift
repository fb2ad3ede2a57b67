/// What etcd logs when it ends for a known reason.
///
/// This is the only table of such texts. The exit code does not show the reason: etcd exits with 1 after fatal errors,
/// with 2 after panics and invalid flags, and with 0 after its removal from the cluster.
package struct EtcdLastWords: Sendable {
    /// The lowest level of a log entry in which the words count; most also occur in warnings that etcd survives.
    package enum Level: Sendable {
        case info
        case warning
        case fatal
    }

    package let reason: ExitReason
    package let level: Level
    /// A line must have all parts of one phrase.
    private let phrases: [[String]]

    /// A star in a phrase stands for any text.
    private init(_ reason: ExitReason, from level: Level = .fatal, _ phrases: String...) {
        self.reason = reason
        self.level = level
        self.phrases = phrases.map { $0.split(separator: "*").map(String.init) }
    }

    /// The words of etcd 3.4 to 3.7; a certain cause comes before a possible consequence.
    package static let all: [EtcdLastWords] = [
        EtcdLastWords(.removedFromCluster, from: .warning, "the member has been permanently removed from the cluster"),
        EtcdLastWords(
            .invalidDowngrade, "invalid downgrade;", "cluster cannot be downgraded", #"version *.0*" is not supported"#,
            "incompatible with current running cluster"),
        EtcdLastWords(.v2Keys, "disallowed custom content in v2store", "illegal v2store content"),
        EtcdLastWords(.v2Requests, "disallowed v2 WAL", "non-metadata legacy v2 request"),
        // Only etcd 3.7 has the library with the second text.
        EtcdLastWords(.oldLog, "unmarshal should never fail*cannot parse invalid wire-format data"),
        EtcdLastWords(
            .invalidFlag, from: .warning, "flag provided but not defined", "for flag -", "failed to verify flags",
            "error verifying flags", "conflicting environment variable*is shadowed"),
        EtcdLastWords(.portInUse, "bind: address already in use"),
        EtcdLastWords(.inconsistentData, "found data inconsistency with peers"),
        EtcdLastWords(.diskFull, "no space left on device", "disk quota exceeded"),
        EtcdLastWords(.fileTooLarge, "file too large"),
        EtcdLastWords(.diskFailure, "input/output error", "read-only file system"),
        EtcdLastWords(
            .logCorrupt, "crc mismatch", "wal: max entry size limit exceeded", "wal: file not found",
            "wal: slice bounds", "wal: conflicting metadata", "wal: snapshot not found", "wal: snapshot mismatch",
            "failed to read WAL", "Was the raft log corrupted", "state.commit*is out of range", "cannot use none as id"),
        EtcdLastWords(
            .databaseCorrupt, "invalid database", "freepages:", "failed to get all reachable pages", "checksum error",
            "failed to recover v3 backend from snapshot", "failed to find database snapshot file", "page*already freed",
            "unexpected page type", "invalid page type", "invalid freelist page", "but self identifies as",
            "has unexpected type/flags", "failed to unmarshal mvccpb.KeyValue", "cannot unmarshal event"),
        EtcdLastWords(.alreadyBootstrapped, "has already been bootstrapped"),
        EtcdLastWords(
            .notInInitialCluster, "couldn't find local name", "--initial-cluster*but missing from"),
        EtcdLastWords(
            .membershipMismatch, "member count is unequal", "error validating peerURLs",
            "unmatched member while checking PeerURLs", "has unequal"),
        EtcdLastWords(.peersUnreachable, "cannot fetch cluster info from peer urls"),
        EtcdLastWords(.permissionDenied, "permission denied", "operation not permitted"),
        EtcdLastWords(.tooManyOpenFiles, "too many open files", "file descriptor limit of etcd process is too low"),
        EtcdLastWords(.outOfMemory, "out of memory", "cannot allocate memory"),
        EtcdLastWords(.terminated, from: .info, "received signal; shutting down", "signal, shutting down"),
    ]

    /// Whether a line has these words, whatever its level is.
    package func occur(in line: Substring) -> Bool {
        phrases.contains { parts in parts.allSatisfy { line.contains($0) } }
    }

    /// The entry for the line with which etcd has ended; nil if its words are unknown.
    package static func of(_ line: Substring) -> EtcdLastWords? { all.first { $0.occur(in: line) } }
}
