/// Computes a profile from the records of a database, which a `KeyspaceScan` follows at the same time.
struct KeyspaceProfiler {
    private let request: ProfileRequest
    private let hasher = KeyHasher()
    private var total = KeyspaceProfile.Prefix(name: [])
    private var prefixes = PrefixTable()
    private var namespaces = PrefixTable()
    private var largest: TopKeys
    private var mostWritten: TopKeys
    private var coldKeys = 0
    /// The position of the first record that is not cold.
    private var firstWarm = Int.max
    /// The leases of the keys that have one.
    private var leased = KeyTable()
    private var leases: [Int64: Int] = [:]

    init(_ request: ProfileRequest) {
        self.request = request
        largest = TopKeys(count: request.keyCount) { Int64($0.bytes) }
        mostWritten = TopKeys(count: request.keyCount) { $0.version }
    }

    mutating func add(_ record: DatabaseRecord, _ step: KeyspaceScan.Step) {
        let content = record.content
        // A record without a key is the marker of a restore with a higher revision.
        guard !content.key.isEmpty else { return }
        let previous = step.previous
        if record.revision.main > request.coldRevision, firstWarm == .max { firstWarm = step.ordinal }
        let change = PrefixChange(
            size: content.key.count + content.value.count, isDeletion: record.isTombstone, replaced: previous?.bytes,
            isCold: firstWarm == .max, wasCold: previous.map { $0.ordinal < firstWarm } ?? false)
        coldKeys += change.coldKeys
        total.apply(change)
        let lengths = request.grouping.prefixLengths(of: content.key)
        prefixes.apply(change, to: content.key.prefix(lengths.prefix), hasher)
        if lengths.namespace > 0 { namespaces.apply(change, to: content.key.prefix(lengths.namespace), hasher) }
        if previous != nil { forget(step.key) }
        if !record.isTombstone { addLive(record, step.key) }
    }

    /// Adds the newest version of a key to the lists of keys and leases.
    mutating func addLive(_ record: DatabaseRecord, _ key: KeyFingerprint) {
        largest.add(record, key)
        mostWritten.add(record, key)
        let lease = record.content.lease
        guard lease != 0 else { return }
        leased.put(key, digest: UInt64(bitPattern: lease))
        if leases.count < KeyspaceProfile.mostPrefixes || leases[lease] != nil { leases[lease, default: 0] += 1 }
    }

    /// Removes an older version of a key from the lists of keys and leases.
    private mutating func forget(_ key: KeyFingerprint) {
        largest.remove(key)
        mostWritten.remove(key)
        guard leased.count > 0, let old = leased.removeDigest(key) else { return }
        let lease = Int64(bitPattern: old)
        leases[lease, default: 1] -= 1
        if leases[lease] == 0 { leases[lease] = nil }
    }

    /// Whether the lists of keys are right.
    var isComplete: Bool { largest.isComplete && mostWritten.isComplete }

    /// Empties the lists of keys and leases, to which the newest versions of all keys are added once more.
    mutating func restart() {
        largest.removeAll()
        mostWritten.removeAll()
        (leased, leases) = (KeyTable(), [:])
    }

    var result: KeyspaceProfile {
        var result = KeyspaceProfile()
        result.total = total
        result.coldKeys = coldKeys
        result.prefixes = prefixes.entries.sorted { ($1.recordBytes, $0.name) < ($0.recordBytes, $1.name) }
        result.namespaces = namespaces.entries.sorted { ($1.keys, $0.name) < ($0.keys, $1.name) }
        (result.largest, result.mostWritten) = (largest.keys, mostWritten.keys)
        result.leasedKeys = leased.count
        if let most = leases.max(by: { ($0.value, $1.key) < ($1.value, $0.key) }) {
            (result.largestLease, result.largestLeaseKeys) = (most.key, most.value)
        }
        return result
    }
}

/// What one record changes in the figures of its prefix.
private struct PrefixChange {
    let size: Int
    let keys: Int
    let bytes: Int
    let coldKeys: Int
    let coldBytes: Int

    /// `replaced` is the size of the version before; nil if the key did not exist.
    init(size: Int, isDeletion: Bool, replaced: Int?, isCold: Bool, wasCold: Bool) {
        self.size = size
        let (added, removed) = (isDeletion ? 0 : 1, replaced == nil ? 0 : 1)
        keys = added - removed
        bytes = added * size - (replaced ?? 0)
        coldKeys = (isCold ? added : 0) - (wasCold ? removed : 0)
        coldBytes = (isCold ? added * size : 0) - (wasCold ? replaced ?? 0 : 0)
    }
}

extension KeyspaceProfile.Prefix {
    fileprivate mutating func apply(_ change: PrefixChange) {
        records += 1
        recordBytes += change.size
        keys += change.keys
        bytes += change.bytes
        coldBytes += change.coldBytes
    }
}

/// Counts keys by prefix; a prefix is copied only when it appears first.
private struct PrefixTable {
    private(set) var entries: [KeyspaceProfile.Prefix] = []
    private var places = KeyTable()

    mutating func apply(_ change: PrefixChange, to name: Slice<UnsafeRawBufferPointer>, _ hasher: KeyHasher) {
        entries[place(of: UnsafeRawBufferPointer(rebasing: name), hasher)].apply(change)
    }

    private mutating func place(of name: UnsafeRawBufferPointer, _ hasher: KeyHasher) -> Int {
        let fingerprint = hasher.fingerprint(of: name)
        if let known = places.digest(of: fingerprint) { return Int(known) }
        guard entries.count < KeyspaceProfile.mostPrefixes || name.isEmpty else {
            return place(of: UnsafeRawBufferPointer(start: nil, count: 0), hasher)
        }
        places.put(fingerprint, digest: UInt64(entries.count))
        entries.append(KeyspaceProfile.Prefix(name: Array(name)))
        return entries.count - 1
    }
}

/// Orders pairs by number, then by name.
private func < (left: (Int, [UInt8]), right: (Int, [UInt8])) -> Bool {
    left.0 != right.0 ? left.0 < right.0 : left.1.lexicographicallyPrecedes(right.1)
}
