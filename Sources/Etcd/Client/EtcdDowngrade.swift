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
    public func cancel() async throws(EtcdError) { try await send(2, "", unless: "no inflight downgrade job") }

    private func send(_ action: UInt64, _ version: String, unless done: String) async throws(EtcdError) {
        do throws(EtcdError) {
            let _: HeaderResponse = try await client.call(.downgrade, timeout: nil) { writer in
                writer.uint64(1, action)
                writer.string(2, version)
            }
        } catch {
            guard error.message.firstRange(of: done) != nil else { throw error }
        }
    }
}
