package import Model

/// Finds out before a cut-over whether clients renew leases at a cluster without a gateway.
///
/// A lease with a TTL of up to 90 seconds has no holder once two thirds of it have passed. A longer one outlives a restart
/// of the controller, so it is not waited for; nor is one that was granted later, as kube-apiserver does every ten
/// seconds. Both count as soon as a renewal is seen.
package struct LeaseWatch: Sendable {
    private var leases: [Int64: MovedLease] = [:]
    /// The leases of the first list about which nothing is decided yet; nil before that list.
    private var undecided: Set<Int64>?

    /// The leases whose holders a gateway takes along.
    private var behindGateway: Set<Int64> = []

    package init() {}

    /// The time between two lists of the leases.
    package var listInterval: Duration { .seconds(2) + min(.seconds(28), .milliseconds(leases.count / 2)) }

    /// Takes the leases of the cluster, without those that the controller renews there.
    package mutating func takeList(_ ids: Set<Int64>, at now: Timestamp) {
        leases = leases.filter { ids.contains($0.key) }
        for id in ids where leases[id] == nil { leases[id] = MovedLease(at: now, hasMoved: false, isHeld: false) }
        undecided = undecided?.intersection(ids) ?? ids
        behindGateway.formIntersection(ids)
    }

    /// Notes the leases that were renewed through a gateway.
    package mutating func noteGateway(renewing ids: [Int64]) {
        behindGateway.formUnion(ids)
        undecided?.subtract(ids)
    }

    package func dueLooks(at now: Timestamp) -> [Int64] {
        let due: [(Timestamp, Int64)] = leases.compactMap { id, lease in
            behindGateway.contains(id) ? nil : lease.nextLook.map { ($0, id) }
        }
        return due.filter { $0.0 <= now }.sorted(by: <).prefix(LeaseLedger.batch).map(\.1)
    }

    /// Takes what the cluster has answered about `ids`.
    package mutating func takeLooks(
        at ids: [Int64], _ readings: [Int64: LeaseReading], during span: ClosedRange<Timestamp>
    ) {
        for id in ids {
            guard var lease = leases[id] else { continue }
            lease.take(readings[id], during: span, isKept: false)
            if let life = lease.granted {
                if !lease.isShort, lease.nextLook != nil { lease.nextLook = span.upperBound + life / 6 }
                let isRunningOut: Bool = lease.latestEnd.map { $0 - span.upperBound <= life / 3 } ?? true
                if !lease.isShort || isRunningOut || lease.hasKnownHolder { undecided?.remove(id) }
            }
            leases[id] = lease
        }
    }

    /// How many leases clients renew without a gateway; nil while none is seen, but one may still show.
    package func renewed(at now: Timestamp) -> Int64? {
        let count: Int64 = Int64(leases.count { !behindGateway.contains($0.key) && $0.value.isRenewed(at: now) })
        return count > 0 || undecided?.isEmpty == true ? count : nil
    }
}
