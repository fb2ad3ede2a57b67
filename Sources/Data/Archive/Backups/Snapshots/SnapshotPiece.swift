public import Etcd

/// A piece of a snapshot that a member sends.
public protocol SnapshotPiece: Sendable {
    /// The size of the piece in bytes.
    var byteCount: Int { get }
    /// How many bytes of the database still follow, as the server reports it, without the 32 bytes of the trailer.
    var remainingBytes: UInt64 { get }
    /// Calls a function with the bytes.
    func withBytes<Result, Failure: Error>(
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result
}

/// The pieces that an etcd client receives.
extension SnapshotChunk: SnapshotPiece {}
