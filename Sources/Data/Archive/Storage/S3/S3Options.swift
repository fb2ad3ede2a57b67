/// Sizes and time limits of an S3 storage.
///
/// The defaults suit connections from one megabit per second.
public struct S3Options: Sendable {
    /// The size of a part in bytes, at least 5 MiB as S3 requires.
    ///
    /// A smaller file is sent in one request.
    public var partByteCount = 8 << 20
    /// How many parts of one file are sent at the same time.
    ///
    /// Each part is held in memory.
    public var partsAtOnce = 3
    /// The maximum number of objects in one page of a listing.
    public var pageSize = 1000
    /// The time limit for a connection.
    public var connectTimeout: Duration = .seconds(15)
    /// How long a connection may transfer no data.
    public var silence: Duration = .seconds(20)
    /// How many attempts are made before the storage counts as unavailable.
    public var attempts = 6
    /// How long after the first attempt a new attempt may start.
    public var patience: Duration = .seconds(60)
    /// The pause before the second attempt.
    ///
    /// It doubles after each attempt.
    public var firstWait: Duration = .milliseconds(250)
    /// The age after which an upload without a local journal is a leftover if no part arrived.
    public var foreignUploadAge: Duration = .seconds(86_400)

    /// The minimum size of a part in S3.
    ///
    /// The last part may be smaller.
    static let smallestPart = 5 << 20
    /// The maximum number of parts in S3.
    static let mostParts = 10_000

    public init() {}

    /// The part size for a file.
    ///
    /// It increases if the file would need too many parts.
    func partByteCount(for byteCount: Int) -> Int {
        max(partByteCount, (byteCount + Self.mostParts - 1) / Self.mostParts)
    }
}
