import LogAnalysis
import Model

extension LogReport {
    /// The report for programs: all fields are always present, figures are numbers, and `null` means "not logged".
    var document: Value {
        var problems: Value.Members = ["count": .integer(unreadable.values.reduce(0, +))]
        for problem in LineProblem.allCases { problems[problem.rawValue] = .integer(unreadable[problem] ?? 0) }
        problems["first"] = firstUnreadable.map { ["file": .string($0.file), "line": .integer($0.line)] } ?? Value.null
        var totals = requests.members
        (totals["slow"], totals["large"]) = (.integer(slowRequests), .integer(largeRequests))
        totals["belowLimits"] = .integer(otherRequests)
        var counts = Value.Members()
        for kind in LogEvent.Kind.allCases { counts[kind.rawValue] = .integer(eventCounts[kind] ?? 0) }
        let members: Value.Members = [
            "lines": .integer(lines), "unreadable": .object(problems), "from": .of(from), "to": .of(to),
            "slowSeconds": .of(slow), "largeBytes": .integer(large.bytes), "requests": .object(totals),
            "combined": combined.document("verb", "resource", "namespace", "client"),
            "byVerb": byVerb.document("verb"), "byResource": byResource.document("resource"),
            "byNamespace": byNamespace.document("namespace"), "byClient": byClient.document("client"),
            "bySource": bySource.document("source"), "slowest": .array(slowest.map(\.document)),
            "largest": .array(largest.map(\.document)), "eventCounts": .object(counts),
            "events": .array(events.map(\.document)), "omittedEvents": .integer(Int64(omittedEvents)),
        ]
        return .object(members)
    }
}

extension RequestFigures {
    fileprivate var members: Value.Members {
        ["count": .integer(count), "seconds": .of(time), "longestSeconds": .of(longest), "bytes": .of(bytes)]
    }
}

extension RequestTable {
    fileprivate func document(_ fields: String...) -> Value {
        let rows = rows.map { row -> Value in
            var members = Value.Members()
            for (field, name) in zip(fields, row.names) { members[field] = .of(name) }
            for (field, figure) in row.figures.members { members[field] = figure }
            return .object(members)
        }
        return ["rows": .array(rows), "omittedRows": .integer(Int64(omittedRows)), "full": .bool(reachedLimit != nil)]
    }
}

extension SingleRequest {
    fileprivate var document: Value {
        [
            "time": .of(time), "source": .of(source), "verb": .string(verb), "key": .of(key), "range": .bool(isRange),
            "client": .of(client), "seconds": .of(duration), "bytes": .of(bytes),
        ]
    }
}

extension LogEvent {
    fileprivate var document: Value {
        [
            "kind": .string(kind.rawValue), "time": .of(time), "until": .of(until), "count": .integer(count),
            "source": .of(source), "longestSeconds": .of(longest), "leader": .of(leader), "term": .of(term),
            "message": .string(message), "remedy": .of(reason?.advice),
        ]
    }
}

extension Value {
    fileprivate static func of(_ text: String?) -> Value { text.map { .string($0) } ?? .null }
    fileprivate static func of(_ number: Int64?) -> Value { number.map { .integer($0) } ?? .null }
    fileprivate static func of(_ time: Timestamp?) -> Value { of(time?.text(fractionDigits: 3)) }

    /// Seconds, in whole microseconds.
    fileprivate static func of(_ duration: Duration?) -> Value {
        duration.map { .double(Double($0.nanoseconds / 1000) / 1e6) } ?? .null
    }
}
