/// The values of one metric at equal steps, oldest first.
public struct TrendSeries: FieldValue {
    /// The values; nil, and `null` in documents, where a value is unknown.
    public var values: [Double?]

    public init(_ values: [Double?]) { self.values = values }

    /// A list of numbers and nulls.
    public static var schema: Schema { Schema(.array(of: Value.schema)) }

    /// Decodes a list of numbers and nulls.
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> TrendSeries? {
        guard let elements = [Value].decode(value, &decoding) else { return nil }
        var values: [Double?] = []
        for element in elements {
            let number = element == .null ? nil : Double.decode(element, &decoding)
            guard number != nil || element == .null else { return nil }
            values.append(number)
        }
        return TrendSeries(values)
    }

    /// The list, with whole numbers in their short form.
    public var encoded: Value {
        .array(
            values.map { $0.map { number in Int64(exactly: number).map(Value.integer) ?? .double(number) } ?? .null })
    }
}
