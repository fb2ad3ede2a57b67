/// One field of a log line: a name and a value.
struct LogField: Sendable, Equatable {
    let name: String
    let value: LogValue

    static func fields(of pairs: LogFields) -> [LogField] {
        pairs.map { LogField(name: $0.key, value: $0.value) }
    }
}
