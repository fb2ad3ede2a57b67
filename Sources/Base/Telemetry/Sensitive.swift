/// A secret value, such as a password or a key.
///
/// Printing, interpolating, dumping or reflecting it gives only a mask.
///
/// ``reveal()`` is the only access to the value. A search for this name finds every place that uses a secret.
public struct Sensitive<Value: Sendable>: Sendable {
    private let value: Value

    public init(_ value: Value) {
        self.value = value
    }

    /// Returns the secret value.
    ///
    /// Never print or log the result.
    public func reveal() -> Value {
        value
    }
}

extension Sensitive: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    /// A mask of fixed length.
    public var description: String { "******" }
    /// A mask of fixed length.
    public var debugDescription: String { "******" }
    /// A mirror without children.
    public var customMirror: Mirror { Mirror(self, children: [], displayStyle: .struct) }
}

extension Sensitive: Equatable where Value: Equatable {}
extension Sensitive: Hashable where Value: Hashable {}
