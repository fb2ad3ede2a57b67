import Model

/// The releases of etcd on a machine on which `lodestone host` runs.
struct RemoteReleases: ReleaseReceiver {
    let host: RemoteHost

    func receive(_ bytes: [UInt8], at offset: Int64, named sha256: String) async throws -> Int64 {
        try await host.perform(HostCalls.receiveRelease, WireBytes(bytes: bytes), offset, sha256)
    }

    func install(_ release: EtcdReleaseSpec) async throws {
        _ = try await host.perform(HostCalls.installRelease, release)
    }

    func remove(_ version: String) async throws { _ = try await host.perform(HostCalls.removeRelease, version) }
}
