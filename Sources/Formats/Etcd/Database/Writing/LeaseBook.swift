/// The state of leases at the revision of a rebuilt database, as far as a log shows it.
public struct ReplayedLeases: Sendable, Hashable {
    /// The times to live of all leases that were ever seen, in seconds, by ID.
    ///
    /// Ended leases are included.
    public var timesToLive: [Int64: Int64]
    /// The leases that were granted after the snapshot and had not ended.
    public var granted: Set<Int64>
    public var ended: Set<Int64>
    /// Whether `granted` is complete, so that all other leases of the snapshot had ended.
    public var isComplete = false

    public init(timesToLive: [Int64: Int64] = [:], granted: Set<Int64> = [], ended: Set<Int64> = []) {
        self.timesToLive = timesToLive
        self.granted = granted
        self.ended = ended
    }
}

/// Tracks which keys use which lease, so that no key refers to a missing lease.
struct LeaseBook {
    private var stored: [Int64: Int64] = [:]
    private let hasher: KeyHasher = KeyHasher()
    private var leaseOfKey: KeyTable = KeyTable()
    /// The number of keys of each lease that has any.
    private var held: [Int64: Int] = [:]

    /// Adds a lease of the snapshot.
    mutating func grant(_ lease: StoredLease) {
        stored[lease.id] = lease.timeToLive
    }

    /// Records the lease of a key's newest version; 0 for no lease.
    mutating func note(_ key: UnsafeRawBufferPointer, lease: Int64) {
        guard lease != 0 || !held.isEmpty else { return }
        let print: KeyFingerprint = hasher.fingerprint(of: key)
        if let former = leaseOfKey.removeDigest(print).map(Int64.init(bitPattern:)) {
            held[former] = held[former].flatMap { $0 > 1 ? $0 - 1 : nil }
        }
        guard lease != 0 else { return }
        leaseOfKey.put(print, digest: UInt64(bitPattern: lease))
        held[lease, default: 0] += 1
    }

    func guessed(by known: ReplayedLeases) -> GuessedLeases {
        GuessedLeases(Set(held.keys.filter { known.timesToLive[$0] == nil && stored[$0] == nil }))
    }

    /// The leases that must exist, with their times to live in seconds, in the order of the database.
    func alive(by known: ReplayedLeases) -> [(id: Int64, seconds: Int64)] {
        let others = known.isComplete ? known.granted : Set(stored.keys).union(known.granted)
        let all = others.subtracting(known.ended).union(held.keys)
        // The keys are big-endian bytes, so negative IDs come last.
        return all.sorted { UInt64(bitPattern: $0) < UInt64(bitPattern: $1) }.map { id in
            (id, known.timesToLive[id] ?? stored[id] ?? GuessedLeases.seconds)
        }
    }
}

/// A lease in the format of the database (`leasepb.Lease`).
struct StoredLease {
    let id: Int64
    /// The time to live in seconds.
    let timeToLive: Int64

    /// Decodes a lease; nil if the bytes are not a valid message.
    init?(_ bytes: UnsafeRawBufferPointer) {
        var (id, seconds): (Int64, Int64) = (0, 0)
        do throws(ProtobufError) {
            var reader = ProtobufReader(bytes)
            while let field = try reader.next() {
                switch field.number {
                case 1: id = try reader.int64(field)
                case 2: seconds = try reader.int64(field)
                default: try reader.skip(field)
                }
            }
        } catch {
            return nil
        }
        self.id = id
        timeToLive = seconds
    }
}
