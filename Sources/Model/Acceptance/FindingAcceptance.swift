/// A finding of a cluster that its owner accepts for some time.
public struct FindingAcceptance: Structure {
    public var code: FindingCode = ""
    public var reason: String = ""
    /// The end as its author wrote it, so that the record stays equal to its manifest.
    public var until: String = ""

    public init() {}

    public init(_ code: FindingCode, reason: String, until: String) {
        self.code = code
        self.reason = reason
        self.until = until
    }

    public static let fields: [Field<FindingAcceptance>] = [
        Field("code", \.code, "The code of the finding, such as VersionDefective.", required: true),
        Field("reason", \.reason, "Why the finding is accepted, for other users.", required: true),
        Field(
            "until", \.until,
            "The last day, such as 2027-03-31, or the end as a time, such as \"2027-03-31 18:00\". Both are in UTC "
                + "unless the time has a zone.", required: true),
    ]

    /// The first moment at which the finding counts again; nil if `until` is no date.
    public var end: Timestamp? {
        let words: [Substring] = until.uppercased().split(whereSeparator: \.isWhitespace)
        let text: String = words.joined(separator: " ")
        let date: Substring = text.prefix { $0 != " " && $0 != "T" }
        let numbers: [Substring] = date.split(omittingEmptySubsequences: false) { "-/.".contains($0) }
        guard numbers.count == 3 else { return nil }
        let day: String = numbers.map(Self.padded).joined(separator: "-")
        let rest: Substring = text.dropFirst(date.count + 1)
        guard !rest.isEmpty else { return Timestamp("\(day)T00:00:00Z").map { $0 + .seconds(86400) } }
        let clock: Substring = rest.prefix { $0.isNumber || $0 == ":" || $0 == "." }
        var parts: [String] = clock.split(separator: ":", omittingEmptySubsequences: false).map(Self.padded)
        if parts.count == 2 { parts.append("00") }
        let zone: String = String(rest.dropFirst(clock.count).drop { $0 == " " })
        return Timestamp("\(day)T\(parts.joined(separator: ":"))\(["", "UTC", "GMT"].contains(zone) ? "Z" : zone)")
    }

    private static func padded(_ number: Substring) -> String { number.count == 1 ? "0\(number)" : String(number) }

    /// The problems of the acceptances in a spec; one that has ended is none, so that its manifest stays valid.
    static func problems(of all: [FindingAcceptance], at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        for (index, acceptance) in all.enumerated() {
            func problem(_ field: String, _ reason: FieldProblem.Reason, _ message: String) {
                problems.append(FieldProblem(path.appending(index).appending(field), reason, message))
            }
            if all.prefix(index).contains(where: { $0.code == acceptance.code }) {
                problem("code", .duplicate, "\"\(acceptance.code.rawValue)\" is accepted twice; remove one entry")
            }
            if acceptance.reason.allSatisfy(\.isWhitespace) {
                problem("reason", .required, "must be given: why the finding is accepted")
            } else if acceptance.reason.count > 500 {
                problem("reason", .invalid, "has \(acceptance.reason.count) characters; at most 500 are allowed")
            }
            if acceptance.end == nil {
                problem(
                    "until", .invalid,
                    "\"\(acceptance.until)\" is not a date; write year, month and day, like 2027-03-31 or "
                        + "\"2027-03-31 18:00\"")
            }
        }
        return problems
    }
}
