package import Model

/// Applies a `HoldRule` to all lists of leases that a client requests.
package struct LeaseListGuard: Sendable {
    package var rule: HoldRule
    let lastCount: @Sendable () -> LeaseCount
    let note: @Sendable (LeaseCount) -> Void

    /// Creates the guard; the count is kept outside, because it outlives the client.
    package init(
        rule: HoldRule, lastCount: @escaping @Sendable () -> LeaseCount, note: @escaping @Sendable (LeaseCount) -> Void
    ) {
        self.rule = rule
        self.lastCount = lastCount
        self.note = note
    }
}
