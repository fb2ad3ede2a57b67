/// Keeps a large field on the heap, because most records do not have it.
///
/// An optional structure needs its whole size also without a value, in memory and in each copy of its record.
@propertyWrapper
public struct Indirect<Content: FieldValue>: Sendable, Equatable {
    private final class Storage: Sendable {
        let content: Content

        init(_ content: Content) { self.content = content }
    }

    private var storage: Storage?

    /// Creates a field without a value.
    public init() {}

    public var wrappedValue: Content? {
        get { storage?.content }
        set { storage = newValue.map { Storage($0) } }
    }

    var encoded: Value? {
        guard let storage else { return .none }
        return storage.content.encoded
    }

    public static func == (left: Indirect, right: Indirect) -> Bool {
        left.storage === right.storage || left.wrappedValue == right.wrappedValue
    }
}
