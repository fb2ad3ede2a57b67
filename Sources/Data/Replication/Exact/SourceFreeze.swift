public import Etcd
public import Model

/// Freezes a source, so that it takes no writes, and unfreezes it.
///
/// The freeze is the alarm `CORRUPT` with a member ID that no member has, the tag. The tag identifies the freeze after
/// a crash, and ensures that no real alarm is disarmed. etcd 3.4 and 3.5 then reject every change of the keyspace in
/// the whole cluster, including deletions, nested transactions, lease grants and the expiry of leases. Reads, watches,
/// HashKV and snapshots continue. The alarm `NOSPACE` would still permit deletions and expiry. On etcd 3.4 and 3.5 an
/// alarm also weakens the authorization checks, so a cluster with authentication is never frozen in this way.
///
/// The tag of a migration is the letters `lode` and four bytes made from its uid. A freeze can arrive late, from a
/// member or a controller that hung. The migration that made it then asks a quorum and lifts it, also after its end. A
/// freeze without a migration record stays, because another Lodestone may need it.
public struct SourceFreeze: Sendable {
    /// Why a source that requires users is not frozen, and what to do instead.
    ///
    /// Gateways can freeze it only if they move with the keys.
    package static func unsafeWithUsers(movesGateways: Bool) -> (cause: String, remedy: String) {
        let gateway: String =
            movesGateways ? "if all clients use a gateway, set spec.cutover.freeze to Gateway; otherwise " : ""
        return (
            "the source requires users, and etcd skips some permission checks while an alarm is active",
            "\(gateway)set spec.cutover.freeze to None, and stop all writers of the moved keys yourself before the "
                + "cut-over, which begins at once if it is approved"
        )
    }

    private let source: EtcdEndpoints
    private let alarm: EtcdAlarm
    private let movesGateways: Bool

    /// Creates the freeze of a source, without activating it.
    ///
    /// - Parameters:
    ///   - source: the members of the source.
    ///   - tag: the member ID of the alarm, which identifies the owner of the freeze. No member may have this ID.
    ///   - movesGateways: whether a refusal may advise a freeze by gateways.
    public init(_ source: EtcdEndpoints, tag: MemberID, movesGateways: Bool = false) {
        self.source = source
        self.movesGateways = movesGateways
        alarm = EtcdAlarm(memberID: tag, kind: .corrupt)
    }

    /// Whether the alarm of this freeze is active.
    ///
    /// - Throws: `ReplicationError`.
    public func isActive() async throws -> Bool {
        try await ask { (client) throws(EtcdError) in try await client.alarms() }.contains(alarm)
    }

    /// Freezes the source.
    ///
    /// After it returns, the source acknowledges no more writes.
    ///
    /// It can be called several times.
    ///
    /// - Returns: when the alarm was requested, after all checks.
    /// - Throws: `ReplicationError` with `unsupported` if authentication is enabled, or if another alarm is active,
    ///   because the source then has another problem.
    @discardableResult
    public func activate() async throws -> ContinuousClock.Instant {
        guard try await !Self.hasAuthentication(source) else {
            let (cause, remedy) = Self.unsafeWithUsers(movesGateways: movesGateways)
            throw ReplicationError(.unsupported, ClusterHead.name(source), cause, remedy: remedy)
        }
        let others = try await ask { (client) throws(EtcdError) in try await client.alarms() }.filter { $0 != alarm }
        // All tags of Lodestone start with the letters `lode`.
        guard !others.contains(where: { $0.kind == .corrupt && RaisedAlarm.isFreezeTag($0.memberID) }) else {
            throw ReplicationError(
                .unsupported, ClusterHead.name(source), "another migration has frozen it",
                remedy: "wait for the end of its cut-over; if it has moved all clients, migrate their new cluster")
        }
        guard others.isEmpty else {
            throw ReplicationError(
                .unsupported, ClusterHead.name(source), "it has an active alarm (\(others[0].kind))",
                remedy: "fix the cause of the alarm and disarm it first")
        }
        let start = ContinuousClock.now
        try await ask { (client) throws(EtcdError) in try await client.activateAlarm(alarm) }
        return start
    }

    /// Unfreezes the source.
    ///
    /// Without an active freeze nothing happens.
    ///
    /// - Throws: `ReplicationError`.
    public func deactivate() async throws {
        try await ask { (client) throws(EtcdError) in try await client.deactivateAlarm(alarm) }
    }

    /// Whether authentication is enabled.
    ///
    /// A login shows it. AuthStatus would end the members of etcd 3.4 in a cluster that is being upgraded.
    public static func hasAuthentication(_ source: EtcdEndpoints) async throws -> Bool {
        do throws(EtcdError) {
            return try await source.perform { (client) throws(EtcdError) in
                do throws(EtcdError) {
                    return try await client.hasAuthentication()
                } catch {
                    switch error.code {
                    case .unauthenticated, .permissionDenied: return true
                    default: throw error
                    }
                }
            }
        } catch {
            throw ReplicationError(error, ClusterHead.name(source))
        }
    }

    @discardableResult
    private func ask<Answer: Sendable>(
        _ call: (EtcdClient) async throws(EtcdError) -> Answer
    ) async throws -> Answer {
        do throws(EtcdError) {
            return try await source.perform(rounds: 3, call)
        } catch {
            throw ReplicationError(error, ClusterHead.name(source))
        }
    }
}
