import Model

/// The calls of etcd's downgrade to the former minor version; both can be repeated.
public struct EtcdDowngrade: Sendable {
    private let client: EtcdClient

    /// Uses a member that serves; with authentication, the client needs the role root.
    public init(through client: EtcdClient) { self.client = client }

    /// Makes all members convert their data to a minor version, such as `3.5`.
    ///
    /// etcd validates the version first. It ends the downgrade itself when all members run that version.
    public func enable(_ version: String) async throws(EtcdError) {
        try await send(1, version, unless: "has a downgrade job in progress")
    }

    /// Ends the downgrade; if all members run the newer version, they convert their data back.
    public func cancel() async throws(EtcdError) {
        let done = "no inflight downgrade job"
        // A member of etcd 3.5.30 can apply the request without answering it; the second request shows that.
        guard (try? await send(2, "", unless: done, timeout: .seconds(2))) == nil else { return }
        try await send(2, "", unless: done)
    }

    private func send(_ action: UInt64, _ version: String, unless done: String, timeout: Duration? = nil)
        async throws(EtcdError)
    {
        do throws(EtcdError) {
            let _: HeaderResponse = try await client.call(.downgrade, timeout: timeout) { writer in
                writer.uint64(1, action)
                writer.string(2, version)
            }
        } catch {
            guard error.message.firstRange(of: done) != nil else { throw error }
        }
    }
}
