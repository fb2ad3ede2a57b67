public import Model

/// How a host gets the releases of etcd that were added to the controller; every call can be repeated.
public protocol ReleaseReceiver: Sendable {
    /// Stores a piece of an archive if it continues the earlier ones.
    ///
    /// - Returns: the number of bytes that have arrived, also from an interrupted attempt.
    func receive(_ bytes: [UInt8], at offset: Int64, named sha256: String) async throws -> Int64

    /// Checks the checksum, the content and the architecture of the archive that has arrived, and installs its programs.
    func install(_ release: EtcdReleaseSpec) async throws

    /// Removes a release that was fetched, unless a process runs it.
    func remove(_ version: String) async throws
}
