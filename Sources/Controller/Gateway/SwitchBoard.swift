import Model
import Synchronization

/// Remembers when the instances of gateways confirmed their cluster.
///
/// Clients wait during a switch, and questions to the instances would compete with the work that ends their wait.
final class SwitchBoard: Sendable {
    private let confirmed: Mutex<[String: (epoch: Int64, time: ContinuousClock.Instant)]> = Mutex([:])

    /// Notes the epoch in the report of an instance; nil forgets the instance.
    func note(_ epoch: Int64?, of key: String) {
        confirmed.withLock { if $0[key]?.epoch != epoch { $0[key] = epoch.map { ($0, .now) } } }
    }

    /// When the last instance confirmed the route of its gateway; nil while one has not.
    func confirmation(of gateways: [EtcdGateway]) -> ContinuousClock.Instant? {
        let all = confirmed.withLock(\.self)
        var last: ContinuousClock.Instant?
        for gateway in gateways {
            let epoch = gateway.route?.epoch
            for instance in gateway.status.instances {
                guard let own = all[gateway.key(of: instance)], own.epoch == epoch else { return nil }
                last = max(last ?? own.time, own.time)
            }
        }
        return last
    }
}
