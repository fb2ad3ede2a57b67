import Etcd
import TestSupport

/// Random writes: updates, deletions, transactions and leases over a small set of keys.
struct Workload {
    let etcd: RealEtcd
    var random = SeededRandom(seed: 7)

    /// Runs one transaction of puts and deletions per round.
    ///
    /// Some rounds also delete a prefix, or grant or revoke a lease.
    mutating func run(rounds: Int, keys: Int = 60) async throws {
        let client = try etcd.client(timeout: .seconds(60))
        for round in 0..<rounds {
            try await client.commit(Transaction(then: operations(keys: keys)))
            switch round % 6 {
            case 1: try await client.delete(.prefix("/registry/pods/ns-\(Int.random(in: 0..<8, using: &random))/"))
            case 2:
                let lease = try await client.leaseGrant(timeToLive: .seconds(3600)).id
                try await client.put("/registry/leases/l\(round)", "held", lease: .id(lease))
                try await client.put(key(keys), "held", lease: .id(lease))
                if round % 12 == 2 { try await client.leaseRevoke(lease) }
            default: break
            }
        }
    }

    private mutating func operations(keys: Int) -> [Transaction.Operation] {
        var names: Set<String> = []
        for _ in 0..<Int.random(in: 1...40, using: &random) { names.insert(key(keys)) }
        return names.sorted().map { name in
            Int.random(in: 0..<5, using: &random) == 0
                ? .deleteRange(DeleteRangeRequest(.key(name)))
                : .put(PutRequest(name, String(repeating: "v", count: Int.random(in: 1..<900, using: &random))))
        }
    }

    private mutating func key(_ keys: Int) -> String {
        let number = Int.random(in: 0..<keys, using: &random)
        return "/registry/pods/ns-\(number % 8)/pod-\(number)"
    }
}
