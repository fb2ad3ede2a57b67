/// A time that is written with exactly six fractional digits (Kubernetes' `MicroTime`).
///
/// Kubernetes' clients read no other form, and fail to read a whole list with one such field.
public struct MicroTime: FieldValue {
    public var moment: Timestamp

    public init(_ moment: Timestamp) {
        self.moment = moment
    }

    public static var schema: Schema { Timestamp.schema }

    /// Decodes RFC 3339 with any number of fractional digits.
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> MicroTime? {
        Timestamp.decode(value, &decoding).map { MicroTime($0) }
    }

    /// RFC 3339 with six fractional digits.
    public var encoded: Value { .string(moment.text(fractionDigits: 6)) }
}
