import Etcd

/// Compares the keys of a stored state with those of a live cluster, to find out whether the cluster had that state.
///
/// Keys that the cluster has changed since then still show when they were created, and how often they were written.
struct KeyEvidence {
    enum Verdict: Equatable {
        /// The cluster has the last write of the state, and nothing contradicts the rest.
        case proven
        /// Nothing contradicts the state, but a cluster with the same beginning would look the same.
        case likely
        /// The cluster has no key of the state any more.
        case unknown
        case differs
    }

    private struct Trace: Equatable {
        let createRevision: Int64
        let modRevision: Int64
        let version: Int64
        let value: Int

        init(_ pair: KeyValueView) {
            createRevision = pair.createRevision
            modRevision = pair.modRevision
            version = pair.version
            value = KeyEvidence.hash(pair.value)
        }
    }

    /// How many keys lie between two cuts, on average.
    private static let keysPerCut: Int = 50_000

    /// The revision of the stored state.
    let revision: Int64
    /// Keys at which the read of the cluster is divided, so that no request stops its writes for long.
    private(set) var cuts: Set<[UInt8]> = []
    private var stored: [Int: Trace] = [:]
    private var lastWrite: Int64 = 0
    private var foundKeys: Int = 0
    private var hasLastWrite: Bool = false
    private var hasContradiction: Bool = false

    init(revision: Int64) { self.revision = revision }

    /// Takes the next record of the stored database.
    mutating func addStored(_ pair: KeyValueView, isDeletion: Bool) {
        // A record without a key is the marker of a restore with a higher revision.
        guard !pair.key.isEmpty else { return }
        let key: Int = Self.hash(pair.key)
        stored[key] = isDeletion ? nil : Trace(pair)
        if !isDeletion { lastWrite = pair.modRevision }
        if key.isMultiple(of: Self.keysPerCut) { cuts.insert(Array(pair.key)) }
    }

    /// Takes a key that the cluster has at the revision of the state, or at a later one.
    mutating func addLive(_ pair: KeyValueView) {
        guard pair.createRevision <= revision, !pair.key.isEmpty else { return }
        guard let former = stored[Self.hash(pair.key)], isSuccessor(Trace(pair), of: former) else {
            hasContradiction = true
            return
        }
        foundKeys += 1
        if pair.modRevision == lastWrite { hasLastWrite = true }
    }

    /// The result; `isExact` says that the cluster was read at the revision of the state.
    func verdict(isExact: Bool) -> Verdict {
        if hasContradiction || isExact && foundKeys != stored.count { return .differs }
        if stored.isEmpty { return .likely }
        if isExact || hasLastWrite { return .proven }
        return foundKeys > 0 ? .likely : .unknown
    }

    private func isSuccessor(_ live: Trace, of former: Trace) -> Bool {
        guard live.modRevision > revision else { return live == former }
        // A revision writes a key at most once.
        let writes: Int64 = live.version - former.version
        return live.createRevision == former.createRevision && writes > 0 && writes <= live.modRevision - revision
    }

    private static func hash(_ bytes: UnsafeRawBufferPointer) -> Int {
        var hasher: Hasher = Hasher()
        hasher.combine(bytes: bytes)
        return hasher.finalize()
    }
}
