package import Model

/// Decides which clusters may disrupt a member now: the budget of disruption as a pure value.
///
/// - **Never exceeded.** A turn counts from its grant until a stored record no longer has it, and its work begins only
///   after it is stored. A new ledger therefore needs only the stored records.
/// - **No deadlock.** A cluster has one turn. It gets all hosts and zones at once, and holds none while it waits.
/// - **Fair.** The oldest request that fits comes first. A move needs two hosts, which may never be free together, so
///   the oldest move that does not fit keeps its hosts and zones from younger requests.
/// - **No silent starvation.** A cluster that stops asking is passed over, and nothing is kept free for a move that
///   waits for a stuck turn. That turn still counts, and is a finding.
package struct DisruptionLedger: Sendable {
    /// What is known about one cluster.
    private struct Entry {
        /// What its stored record has.
        var stored: ClusterDisruption?
        /// The last answer, which its record may not have yet.
        var answer: ClusterDisruption?
        /// When it last asked, or was first seen.
        var askedTime: Timestamp

        var turns: [ClusterDisruption] { [stored, answer].compactMap(\.self).filter { $0.state == .active } }
        var held: Set<DisruptionScope> { Set(turns.flatMap(\.scopes)) }
        var request: ClusterDisruption? { (answer ?? stored).flatMap { $0.state == .waiting ? $0 : nil } }
    }

    /// How long a request keeps others waiting after it was last made; a cluster has a pass at least every minute.
    package static let patience: Duration = .seconds(150)

    private var entries: [String: Entry] = [:]

    /// Creates a ledger that knows no cluster.
    package init() {}

    /// The active turns and the requests, by cluster.
    package var disruptions: [String: ClusterDisruption] { entries.compactMapValues { $0.answer ?? $0.stored } }

    /// What one cluster takes from the others: where its turns count, and where it asks for one.
    package func demand(of key: String) -> [Set<DisruptionScope>] {
        entries[key].map { [$0.held, Set($0.request?.scopes ?? [])] } ?? []
    }

    // MARK: Records

    /// Notes what the record of a cluster has while no pass over it is under way, or when one begins.
    ///
    /// An answer that was not stored ends here.
    package mutating func note(stored: ClusterDisruption?, of key: String, at now: Timestamp) {
        entries[key] = stored.map { Entry(stored: $0, askedTime: entries[key]?.askedTime ?? now) }
    }

    /// Notes a write of a record; a pass may be under way, so the last answer stays until it is stored.
    package mutating func note(written: ClusterDisruption?, of key: String, at now: Timestamp) {
        guard let answer = entries[key]?.answer, answer != written else {
            return note(stored: written, of: key, at: now)
        }
        entries[key]?.stored = written
    }

    /// Notes what a pass is about to store: an answer that it has dropped does not count any more.
    package mutating func note(result: ClusterDisruption?, of key: String, at now: Timestamp) {
        guard result == nil, let entry = entries[key] else { return }
        note(stored: entry.stored, of: key, at: now)
    }

    // MARK: Turns

    /// Answers a request: the turn if it is active now, and otherwise the request with what it waits for.
    ///
    /// The answer replaces the former turn of the cluster, whose work must have ended. For all others, that turn counts
    /// until the answer is stored.
    package mutating func ask(
        _ request: ClusterDisruption, for key: String, within limits: DisruptionLimits, at now: Timestamp
    ) -> ClusterDisruption {
        var answer = request
        (answer.state, answer.startTime, answer.message) = (.waiting, nil, "")
        entries[key] = Entry(stored: entries[key]?.stored, answer: answer, askedTime: now)
        if !limits.isUnlimited, let full = serve(upTo: key, within: limits, at: now).obstacle {
            answer.message = Self.message(for: answer, in: full, limit: limits[full] ?? 0)
        } else {
            (answer.state, answer.startTime) = (.active, now.wholeSeconds)
        }
        entries[key]?.answer = answer
        return answer
    }

    /// The waiting clusters that get their turn when they ask again, in the order of their requests.
    package func due(within limits: DisruptionLimits, at now: Timestamp) -> [String] {
        serve(upTo: nil, within: limits, at: now).served
    }

    /// Goes through the requests in their order, up to that of one cluster; `obstacle` is where that one has no room.
    private func serve(upTo last: String?, within limits: DisruptionLimits, at now: Timestamp) -> (
        served: [String], obstacle: DisruptionScope?
    ) {
        var (use, stuck) = (DisruptionUse(), DisruptionUse())
        var queue: [(time: Timestamp, key: String, request: ClusterDisruption)] = []
        for (key, entry) in entries {
            if key != last, !entry.turns.isEmpty {
                use.add(entry.held)
                if entry.turns.contains(where: { $0.isStuck(limits, at: now) }) { stuck.add(entry.held) }
            }
            guard let request = entry.request, now - entry.askedTime <= Self.patience else { continue }
            queue.append((request.requestTime ?? now, key, request))
        }
        // Most requests of a long queue fail already here.
        if let full = last.flatMap({ entries[$0]?.request })?.scopes.first(where: { use.isFull($0, limits) }) {
            return ([], full)
        }
        var (served, isKept) = ([String](), false)
        for (_, key, request) in queue.sorted(by: { ($0.time, $0.key) < ($1.time, $1.key) }) {
            let scopes = request.scopes
            let full = scopes.first { use.isFull($0, limits) }
            if key == last { return (served, full) }
            if full == nil {
                served.append(key)
                use.add(scopes)
            } else if !isKept, Set(request.hosts).count > 1, !scopes.contains(where: { stuck.isFull($0, limits) }) {
                isKept = true
                use.add(scopes.filter { $0 != .fleet })
            }
        }
        return (served, nil)
    }

    private static func message(for request: ClusterDisruption, in scope: DisruptionScope, limit: Int) -> String {
        let place =
            switch scope {
            case .host(let name): "on machine \(name)"
            case .zone(let name): "in zone \(name.inert)"
            case .fleet: "in the fleet"
            }
        let work =
            switch request.cause {
            case .placement: "the move"
            case .maintenance: "the defragmentation"
            case .version: "the new etcd version"
            default: "the restart"
            }
        let rule =
            limit == 0
            ? "allows no planned work \(place); ask an administrator"
            : "allows work on \(limit) \(limit == 1 ? "member" : "members") at once \(place), and other clusters come first"
        return "\(work) of \(request.member) waits: the budget of disruption \(rule)"
    }

    // MARK: Reports

    /// A finding for each turn that lasts too long while others wait for it; the keys are `NAMESPACE/NAME`.
    package func findings(within limits: DisruptionLimits, at now: Timestamp) -> [Finding] {
        let all = disruptions
        let use = DisruptionUse(all.values.filter { $0.state == .active })
        return all.filter { $0.value.isStuck(limits, at: now) }.sorted { $0.key < $1.key }.compactMap { key, turn in
            let full = Set(turn.scopes.filter { use.isFull($0, limits) })
            let count = all.values.count { $0.state == .waiting && !full.isDisjoint(with: $0.scopes) }
            guard count > 0 else { return nil }
            let record = ObjectMeta(ledgerKey: key)
            var finding = Finding(
                .disruptionStuck, .warning, members: [turn.member],
                "the work on \(turn.member) of \(key) has used the budget of disruption for more than "
                    + "\(limits.stuckAfter.goText), and \(count.counted("cluster waits", "clusters wait"))",
                remedy:
                    "Find the cause with \(record.command("describe ec \(record.name)")). To let the others continue, set "
                    + "spec.paused of this cluster, or raise the limit with `lodestone budget set`.")
            finding.since = turn.startTime
            return finding
        }
    }
}

extension ObjectMeta {
    /// The cluster that a ``DisruptionLedger`` knows as `NAMESPACE/NAME`.
    package init(ledgerKey key: String) {
        let parts = key.split(separator: "/").map(String.init)
        self.init(name: parts.last ?? "", namespace: parts.dropLast().last ?? "")
    }
}

extension DisruptionUse {
    fileprivate func isFull(_ scope: DisruptionScope, _ limits: DisruptionLimits) -> Bool {
        limits[scope].map { count(in: scope) >= $0 } ?? false
    }
}

extension ClusterDisruption {
    fileprivate func isStuck(_ limits: DisruptionLimits, at now: Timestamp) -> Bool {
        startTime.map { now - $0 > limits.stuckAfter } ?? false
    }
}
