/// The reason why an encrypted stream cannot be decrypted.
public enum SealingError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The data does not begin like an encrypted stream.
    case notSealed
    /// The stream has a format that a newer version writes.
    case laterFormat(Int)
    /// The header contains invalid values.
    case damagedHeader(String)
    /// The stream was encrypted with another key of the same name, or its header was changed.
    case wrongKey(id: String)
    /// A segment was changed, moved, or taken from another stream.
    case damagedSegment(UInt64)
    /// The stream ends before its last segment.
    case truncated

    /// The reason as a clause without a full stop.
    public var description: String {
        switch self {
        case .notSealed: "the data is not an encrypted stream"
        case .laterFormat(let format):
            "the encrypted stream has format \(format), which needs a newer version of Lodestone"
        case .damagedHeader(let detail): "the header of the encrypted stream is damaged: \(detail)"
        case .wrongKey(let id):
            "the data was encrypted with another key than the given key \"\(id)\", or its header was changed"
        case .damagedSegment(let number):
            "segment \(number) of the encrypted stream is damaged: its bytes were changed, moved or cut off"
        case .truncated: "the encrypted stream ends before its last segment"
        }
    }
}
