public import Etcd
import Transport

extension EtcdClient {
    /// Renews a lease continuously after each third of its time to live.
    ///
    /// It returns only by throwing an error.
    ///
    /// - Throws: `EtcdError` with `leaseNotFound` if the lease has ended, with `cancelled` if the task was cancelled,
    ///   and the last error if no renewal succeeded during the time to live. The lease must then be considered lost.
    public func leaseKeepAlive(_ id: Int64, timeToLive: Duration) async throws(EtcdError) {
        let clock = ContinuousClock()
        var expiry = clock.now + timeToLive
        while true {
            var pause = timeToLive / 3
            do {
                let grant = try await leaseKeepAliveOnce(id)
                expiry = clock.now + grant.timeToLive
            } catch {
                guard error.isRetryable, clock.now < expiry else { throw error }
                pause = timeToLive / 20
            }
            do {
                try await clock.sleep(until: min(clock.now + pause, expiry))
            } catch {
                throw EtcdError(
                    .cancelled, "renewing lease \(String(id, radix: 16)) was cancelled", endpoint: endpoint.url)
            }
        }
    }
}
