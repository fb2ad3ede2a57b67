import Etcd
import KeyRestore
import Kubernetes
import Model

/// Answers the questions of a planner from a cluster, at one revision.
struct PresentKeyReader: Sendable {
    /// The number of keys in one request; each value can have more than a megabyte.
    private static let step: Int = 32
    /// The number of neighbouring keys for which one count shows that all are missing.
    private static let run: Int = 500

    let members: EtcdEndpoints
    let revision: Int64
    /// The largest size of the present values, in bytes; the plan and its undo record hold them in memory.
    let limit: Int
    /// The keys that no range passes, in order; asked only if a prefix is read.
    var walls: @Sendable () async -> [[UInt8]] = { [] }
    /// The same keys if they are known without a snapshot.
    var knownWalls: @Sendable () async -> [[UInt8]]? = { nil }

    /// Reads what the plan of a restore needs.
    func read(for planner: RestorePlanner) async throws -> PresentKeys {
        var past: [[UInt8]: [UInt8]]?
        var present = try await read(planner.neededKeys, leases: planner.neededLeases) { found in
            if past == nil { past = planner.pastValues }
            // Equal values share their memory.
            if let value = past?[found.key], value == found.value { found.value = value }
        }
        for prefix in planner.neededPrefixes {
            try await scan(prefix, first: 500) { found in
                present.keys[found.key] = found
                return true
            }
        }
        for (prefix, wanted) in planner.neededEncryptions {
            var used: Set<String> = []
            // The first object nearly always shows that the encryption is in use.
            try await scan(prefix, first: 1) { found in
                used.insert(KubernetesEncryption(found.value)?.description ?? "")
                return !wanted.isSubset(of: used)
            }
            present.encryptions[prefix] = used
        }
        return present
    }

    /// Reads what the plan of an undo needs.
    func read(for planner: UndoPlanner) async throws -> PresentKeys {
        var present = try await read(planner.neededKeys, leases: planner.neededLeases) { _ in }
        for prefix in planner.inhabitedPrefixes {
            let reader = KeyPageReader(members, fences: KeyPlaces.kubernetes, walls: await walls())
            var position: KeyPageReader.Position?
            repeat {
                let page = try await reader.page(of: .prefix(prefix), from: position, limit: 2000, revision: revision)
                present.inhabitants += page.keys.map(\.key).filter(planner.isInhabitant)
                position = page.hasMore ? page.end : nil
            } while position != nil
        }
        return present
    }

    /// The keys that exist, with their values, each as `edit` leaves it.
    ///
    /// - Throws: `EtcdError`, or `KeyReadingError` if the values are too large.
    func values(
        of keys: [[UInt8]], content: RangeRequest.Content = .keyValues, edit: (inout KeyValue) -> Void = { _ in }
    ) async throws -> [KeyValue] {
        var (rest, step, found, size) = (await candidates(among: keys)[...], Self.step, [KeyValue](), 0)
        // After one answer, the member has reached the revision and need not ask the leader again.
        var isReached: Bool = false
        while !rest.isEmpty {
            let reads = Transaction(
                then: rest.prefix(step).map {
                    .range(RangeRequest(.key($0), content: content, revision: revision, isSerializable: isReached))
                })
            do throws(EtcdError) {
                let answer = try await members.perform(rounds: 2) { (client) throws(EtcdError) in
                    try await client.commit(reads)
                }
                for case .range(let range) in answer.results {
                    for var pair in range.keyValues {
                        edit(&pair)
                        found.append(pair)
                        size += pair.value.count
                    }
                }
                (rest, isReached) = (rest.dropFirst(step), true)
            } catch {
                if isReached, error.code == .futureRevision {
                    isReached = false
                    continue
                }
                // The cluster may have a lower --max-txn-ops, and a single key can fill a request.
                guard [.tooManyOperations, .requestTooLarge].contains(error.code), step > 1 else { throw error }
                step /= 2
            }
            guard size <= limit else {
                throw KeyReadingError(
                    .invalid, "the present values of these keys exceed \(ByteCount(Int64(limit))); select fewer keys")
            }
        }
        return found
    }

    /// Leaves out the keys of ranges that are empty, as they are after the deletion of a prefix.
    private func candidates(among keys: [[UInt8]]) async -> [[UInt8]] {
        guard keys.count > Self.run, let walls = await knownWalls() else { return keys }
        var (rest, found): (ArraySlice<[UInt8]>, [[UInt8]]) = (keys.sorted { $0.precedes($1) }[...], [])
        while let first = rest.first {
            let wall: [UInt8]? = walls.first(where: first.precedes)
            let part: ArraySlice<[UInt8]> = rest.prefix(Self.run).prefix { wall.map($0.precedes) ?? true }
            let request: RangeRequest = RangeRequest(
                .range(first, before: (part.last ?? first) + [0]), content: .countOnly, revision: revision)
            // A user of etcd may have the right to the keys, but not to the range. Other errors return with the keys.
            guard let answer = try? await members.preferred.range(request, timeout: .seconds(5)) else { break }
            if answer.count > 0 { found += part }
            rest = rest.dropFirst(part.count)
        }
        return found + rest
    }

    /// Shows the keys below a prefix to `visit`, until it returns false.
    private func scan(_ prefix: [UInt8], first: Int, _ visit: (KeyValue) -> Bool) async throws(EtcdError) {
        guard let end = KeyRange.prefix(prefix).upperBound else { return }
        let inner: [[UInt8]] = await walls().filter { $0.starts(with: prefix) && $0 != prefix }
        var (start, limit) = (prefix, first)
        for end in inner + [end] {
            while true {
                let request = RangeRequest(.range(start, before: end), selection: .first(limit), revision: revision)
                let found = try await members.perform(rounds: 2) { (client) throws(EtcdError) in
                    try await client.range(request).keyValues
                }
                guard found.allSatisfy(visit) else { return }
                guard found.count == limit, let last = found.last else { break }
                (start, limit) = (last.key + [0], max(limit, 2 * Self.step))
            }
            start = end
        }
    }

    private func read(_ keys: [[UInt8]], leases: Set<Int64>, edit: (inout KeyValue) -> Void) async throws -> PresentKeys
    {
        var present = PresentKeys()
        for found in try await values(of: keys, edit: edit) { present.keys[found.key] = found }
        var waiting: ArraySlice<Int64> = Array(leases)[...]
        while !waiting.isEmpty {
            present.leases.formUnion(try await existing(among: waiting.prefix(Self.step)))
            waiting = waiting.dropFirst(Self.step)
        }
        return present
    }

    /// Asks for some leases at the same time.
    private func existing(among leases: ArraySlice<Int64>) async throws -> [Int64] {
        try await withThrowingTaskGroup(of: Int64?.self) { [members] group in
            for lease in leases {
                group.addTask {
                    let status = try await members.perform(rounds: 2) { (client) throws(EtcdError) in
                        try await client.leaseTimeToLive(lease)
                    }
                    return status.exists ? lease : nil
                }
            }
            var found: [Int64] = []
            for try await case let lease? in group { found.append(lease) }
            return found
        }
    }
}
