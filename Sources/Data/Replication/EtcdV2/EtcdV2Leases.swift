internal import Etcd
internal import Model

/// The leases that replace times to live: one for each second of the source's clock in which a node expires.
///
/// Each lease costs the destination a write and an entry in its heap. With one lease for each second instead of each
/// key, thousands of keys that are renewed every ten seconds need only a few leases. A renewed key moves to the lease
/// of its new second, and the old lease expires without keys.
struct EtcdV2Leases {
    private struct Ending {
        var lease: Int64?
        var paths: Set<EtcdV2Path> = []
    }

    private let clock: EtcdV2Clock
    private var endings: [Int64: Ending] = [:]
    private var second: [EtcdV2Path: Int64] = [:]
    /// When directories expire.
    private var directories: [EtcdV2Path: Timestamp] = [:]

    init(clock: EtcdV2Clock) {
        self.clock = clock
    }

    var count: Int { endings.values.count { $0.lease != nil } }

    /// The second in which a node expires that expires at `moment`.
    static func second(of moment: Timestamp) -> Int64 { (moment + .nanoseconds(999_999_999)).secondsSinceEpoch }

    /// The lease for a second.
    ///
    /// It is granted if it does not exist.
    mutating func lease(
        ending second: Int64, grant: (Duration) async throws -> Int64
    ) async throws -> Int64 {
        if let lease = endings[second]?.lease { return lease }
        // etcd rounds the time up, so no key expires earlier than at the source.
        let rest = max(Timestamp(secondsSinceEpoch: second) - clock.now, .seconds(1))
        let lease = try await grant(rest)
        endings[second, default: Ending()].lease = lease
        return lease
    }

    /// Uses an existing lease of the destination for a second, unless the second already has a lease.
    mutating func adopt(_ lease: Int64, ending second: Int64) {
        if endings[second]?.lease == nil { endings[second, default: Ending()].lease = lease }
    }

    /// Forgets all leases, because one of them no longer exists at the destination.
    mutating func forgetLeases() {
        for second in endings.keys { endings[second]?.lease = nil }
    }

    /// Forgets all state, before the tree is read again.
    mutating func forgetAll() {
        endings = [:]
        second = [:]
        directories = [:]
    }

    /// Records when a key or a directory expires; nil for never.
    mutating func note(_ path: EtcdV2Path, isDirectory: Bool, ends moment: Timestamp?) {
        if let old = second.removeValue(forKey: path) { endings[old]?.paths.remove(path) }
        directories[path] = isDirectory ? moment : nil
        guard let moment else { return }
        let new = Self.second(of: moment)
        second[path] = new
        endings[new, default: Ending()].paths.insert(path)
    }

    /// Removes a deleted directory and everything below it.
    mutating func remove(below directory: EtcdV2Path) {
        for path in second.keys where directory.contains(path) { note(path, isDirectory: false, ends: nil) }
        for path in directories.keys where directory.contains(path) { directories[path] = nil }
    }

    /// The earliest expiration time of all directories that contain `path`.
    func inherited(by path: EtcdV2Path) -> Timestamp? {
        guard !directories.isEmpty else { return nil }
        return path.ancestors.compactMap { directories[$0] }.min()
    }

    /// When a directory expires by its own time to live.
    func ending(of directory: EtcdV2Path) -> Timestamp? { directories[directory] }

    /// The second in which a key expires.
    func ending(ofKey path: EtcdV2Path) -> Timestamp? { second[path].map(Timestamp.init(secondsSinceEpoch:)) }

    /// The paths that expire soon.
    ///
    /// They must be read again, because the store reports no renewals.
    func due() -> [EtcdV2Path] {
        guard !endings.isEmpty else { return [] }
        let limit = (clock.now + .milliseconds(1_500)).secondsSinceEpoch
        return endings.filter { $0.key <= limit }.flatMap(\.value.paths)
    }

    /// Removes past seconds without nodes.
    mutating func tidy() {
        let limit = clock.now.secondsSinceEpoch - 5
        endings = endings.filter { $0.key > limit || !$0.value.paths.isEmpty }
    }
}
