import Model
import Transport

extension EtcdClient {
    /// Creates a lease.
    ///
    /// When it ends, all keys that use it are deleted.
    ///
    /// - Parameters:
    ///   - timeToLive: the time to live without a renewal, rounded up to whole seconds. The server may increase it.
    ///   - id: the ID of the lease; 0 lets the server choose one.
    ///   - timeout: the time limit of the call.
    /// - Returns: the lease and its actual time to live.
    /// - Throws: `EtcdError`, with `leaseExists` if the ID is in use.
    public func leaseGrant(
        timeToLive: Duration, id: Int64 = 0, timeout: Duration? = nil
    ) async throws(EtcdError) -> LeaseGrant {
        let (seconds, rest) = timeToLive.components
        return try await call(.leaseGrant, timeout: timeout) { writer in
            writer.int64(1, seconds + (rest > 0 ? 1 : 0))
            writer.int64(2, id)
        }
    }

    /// Revokes a lease and deletes its keys.
    ///
    /// - Throws: `EtcdError` with `leaseNotFound` if the lease has already ended.
    public func leaseRevoke(_ id: Int64, timeout: Duration? = nil) async throws(EtcdError) {
        let _: HeaderResponse = try await call(.leaseRevoke, timeout: timeout) { $0.int64(1, id) }
    }

    /// Renews a lease once.
    ///
    /// - Throws: `EtcdError` with `leaseNotFound` if the lease has ended.
    @discardableResult
    public func leaseKeepAliveOnce(_ id: Int64) async throws(EtcdError) -> LeaseGrant {
        try await authorized { (_) throws(EtcdError) in
            let (stream, _) = try await open(.leaseKeepAlive, idleTimeout: timeout)
            defer { stream.cancel() }
            stream.send(Self.keepAlive(id))
            stream.finishSending()
            return try await leaseAnswer(of: stream, id: id)
        }
    }

    /// Renews many leases once over one stream.
    ///
    /// `silence` limits the time without an answer; nil uses the time limit of the client. If leases have a shorter
    /// time to live, set it so that another member can renew them before they expire.
    ///
    /// - Returns: the time to live of each lease, without expired leases.
    package func leaseKeepAliveOnce(
        each ids: [Int64], silence: Duration? = nil
    ) async throws(EtcdError) -> [Int64: Duration] {
        guard !ids.isEmpty else { return [:] }
        return try await authorized(within: silence) { (_) throws(EtcdError) in
            let (stream, _) = try await open(.leaseKeepAlive, timeout: silence, idleTimeout: silence ?? timeout)
            defer { stream.cancel() }
            for id in ids { stream.send(Self.keepAlive(id)) }
            stream.finishSending()
            var lives: [Int64: Duration] = [:]
            for _ in ids {
                let grant = try await renewal(of: stream)
                if grant.timeToLive > .zero { lives[grant.id] = grant.timeToLive }
            }
            return lives
        }
    }

    private static func keepAlive(_ id: Int64) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.int64(1, id)
        return writer.bytes
    }

    private func leaseAnswer(of stream: GRPCStream, id: Int64) async throws(EtcdError) -> LeaseGrant {
        let grant = try await renewal(of: stream)
        // For an expired lease etcd returns a time to live of zero instead of an error.
        guard grant.timeToLive > .zero else {
            throw EtcdError(
                .leaseNotFound, "lease \(LeaseID(signed: id).text) has expired", endpoint: endpoint.url,
                isIdempotent: true
            )
        }
        return grant
    }

    private func renewal(of stream: GRPCStream) async throws(EtcdError) -> LeaseGrant {
        let message: GRPCMessage?
        do {
            message = try await stream.next()
        } catch {
            throw EtcdError(error, isIdempotent: true)
        }
        guard let message else {
            throw EtcdError(
                .unavailable, "the stream of renewals ended without an answer", endpoint: endpoint.url,
                isIdempotent: true)
        }
        do {
            return try message.decode(LeaseGrant.init(decoding:))
        } catch {
            throw malformed(error)
        }
    }

    /// The remaining time to live of a lease, and its keys if `includesKeys` is true.
    ///
    /// A missing lease is not an error; see `LeaseStatus.exists`.
    public func leaseTimeToLive(
        _ id: Int64, includesKeys: Bool = false, timeout: Duration? = nil
    ) async throws(EtcdError) -> LeaseStatus {
        try await call(.leaseTimeToLive, timeout: timeout) { writer in
            writer.int64(1, id)
            writer.bool(2, includesKeys)
        }
    }

    /// The time to live with which a lease was granted; nil if the cluster no longer has the lease.
    ///
    /// Shortly after its election, a leader may not have applied the grant yet, and answers that there is no such lease.
    /// So this counts only if the member also lists no such lease after it has applied everything that was committed.
    ///
    /// - Throws: `EtcdError`, with the code `unavailable` if the leader and the member contradict each other for long.
    package func grantedTimeToLive(of id: Int64, timeout: Duration? = nil) async throws(EtcdError) -> Duration? {
        for _ in 0..<40 {
            let status = try await leaseTimeToLive(id, timeout: timeout)
            if status.granted > .zero { return status.granted }
            _ = try await latestRevision(timeout: timeout)
            guard try await leases(timeout: timeout).contains(id) else { return nil }
            // A cancelled task ends with the next request.
            try? await Task.sleep(for: .milliseconds(50))
        }
        throw EtcdError(
            .unavailable, "the leader does not know lease \(LeaseID(signed: id).text) yet",
            endpoint: endpoint.url, isIdempotent: true)
    }

    /// The IDs of all leases.
    public func leases(timeout: Duration? = nil) async throws(EtcdError) -> [Int64] {
        try await leaseList(timeout: timeout).ids
    }

    /// The IDs of all leases, and the header with the member and the revision.
    package func leaseList(
        timeout: Duration? = nil
    ) async throws(EtcdError) -> (header: ResponseHeader, ids: [Int64]) {
        if let leaseLists, let objection = leaseLists.rule.objection(to: leaseLists.lastCount().nextList()) {
            throw EtcdError(.spared, objection, endpoint: endpoint.url, wasSent: .no, isIdempotent: true)
        }
        let list: LeaseList = try await call(.leaseLeases, timeout: timeout)
        leaseLists?.note(LeaseCount(list.ids.count))
        noteHold?(CostlyCall.leases(count: Int64(list.ids.count)).longestHold)
        return (list.header, list.ids)
    }
}
