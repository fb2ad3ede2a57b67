import Model

internal import Crypto
internal import Model

/// The progress of a copy, stored in one key at the destination.
///
/// The transactions that write the data also update this key. Every transaction has the condition that only this
/// process changed the key since its last update. A delayed request of an earlier process or attempt is therefore never
/// applied, and two processes cannot copy to the same destination at the same time.
struct CopyCheckpoint: Sendable, Hashable {
    enum Phase: String, Sendable {
        /// The copy is not complete. To continue, both clusters are compared.
        case copying
        /// All changes up to `revision` are written. To continue, the copy follows the source.
        case following
    }

    var phase: Phase
    var sourceID: ClusterID
    /// The revision of the source up to which all changes are written, while the copy follows the source.
    var revision: Int64 = 0
    /// Whether the revision after `revision` is partly written because it is too large for one transaction.
    var isPartial = false
    /// The revision of the destination before the copy.
    ///
    /// Keys with a later change belong to the copy.
    var base: Int64
    /// The original conflict policy.
    var policy: ConflictPolicy
    /// The `KeySelection.digest` of the original selection.
    var selection: String
    /// A random ID, different for every process.
    var session: String = CopyCheckpoint.newSession()

    /// Creates a random ID for a process.
    static func newSession() -> String { Hex.encode(RandomBytes.make(count: 8)) }

    /// The value of the key, as readable JSON.
    var encoded: [UInt8] {
        Array(
            """
            {"phase":"\(phase.rawValue)","source":"\(sourceID)","revision":\(revision),\
            "partial":\(isPartial),"base":\(base),"policy":"\(policy.rawValue)","selection":"\(selection)",\
            "session":"\(session)"}
            """.utf8)
    }
}

extension CopyCheckpoint {
    /// Reads the value of the key; nil if it is not a checkpoint.
    init?(decoding bytes: [UInt8]) {
        guard let value = try? Value(json: bytes), let phase = value["phase"]?.string.flatMap(Phase.init),
            let sourceID = value["source"]?.string.flatMap({ ClusterID(text: $0) }),
            let revision = value["revision"]?.integer, let isPartial = value["partial"]?.bool,
            let base = value["base"]?.integer, let policy = value["policy"]?.string.flatMap(ConflictPolicy.init),
            let selection = value["selection"]?.string, let session = value["session"]?.string
        else { return nil }
        self.init(
            phase: phase, sourceID: sourceID, revision: revision, isPartial: isPartial, base: base, policy: policy,
            selection: selection, session: session)
    }
}
