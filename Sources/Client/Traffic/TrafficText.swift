import Inspectors
import Model

/// Formats the traffic of a cluster as tables.
struct TrafficText {
    /// The tables, the most important first.
    enum Part: String, OptionValue, CaseIterable {
        case clients, prefixes, reads, writes, rules, members, slow, large
    }

    private typealias Table = (headings: [String], numbers: Range<Int>, rows: [[TextTable.Cell]])

    private let traffic: ClusterTraffic
    private let parts: [Part]
    private let paint: Paint

    init(_ traffic: ClusterTraffic, _ parts: [Part], _ paint: Paint) {
        (self.traffic, self.parts, self.paint) = (traffic, parts, paint)
    }

    /// The lines; with a `height`, the tables share that many.
    func lines(height: Int?) -> [String] {
        var lines = head(isWhole: height == nil)
        guard let report = traffic.traffic else { return lines }
        let all = (parts.isEmpty ? Part.allCases : parts).map { (part: $0, table: table($0, report)) }
        var tables = all.filter { !$0.table.rows.isEmpty || !parts.isEmpty }
        var counts = tables.map { min($0.table.rows.count, parts.isEmpty && height == nil ? 10 : .max) }
        var missing: [Part] = []
        if let height {
            // A table has an empty line, its headings and at least two rows; the last line names the tables left out.
            let room = height - lines.count - 1
            func size(_ rows: Int) -> Int { tables.reduce(0) { $0 + 2 + min(rows, $1.table.rows.count) } }
            while tables.count > 1, size(3) > room { missing.insert(tables.removeLast().part, at: 0) }
            let rows = (1...60).last { size($0) <= room } ?? 1
            counts = tables.map { min(rows, $0.table.rows.count) }
        }
        for ((_, table), count) in zip(tables, counts) {
            var text = TextTable(table.headings, rightAligned: Set(table.numbers))
            for row in table.rows.prefix(count) { text.add(row) }
            lines += [""] + text.lines(paint)
        }
        if !missing.isEmpty {
            lines.append(paint(.dim, "More with --show: " + missing.map(\.rawValue).joined(separator: ", ")))
        }
        return lines
    }

    private func head(isWhole: Bool) -> [String] {
        let answered = traffic.instances - traffic.silent.count
        let gateways =
            "gateway \(traffic.gateways.joined(separator: ", ")), \(answered) of \(traffic.instances.counted("instance"))"
        var lines = [paint(.bold, traffic.cluster.inert) + paint(.dim, "   " + gateways.inert)]
        if let report = traffic.traffic {
            let rates = report.perSecond
            lines[0] += paint(.dim, ", \(Int(report.window.seconds.rounded())) s until \(report.time)")
            lines.append(
                "\(Self.number(rates.requests)) requests/s, \(Self.number(rates.errors)) errors/s, "
                    + "\(Self.size(rates.requestBytes))/s in, \(Self.size(rates.responseBytes))/s out, "
                    + "\(traffic.connections.counted("connection")), \(traffic.watches.counted("watch", "watches"))")
        }
        for (name, reason) in traffic.silent.sorted(by: { $0.key < $1.key }) {
            lines.append(paint(.magenta, "The traffic of \(name) is unknown: \(reason)".inert))
        }
        for finding in traffic.findings where finding.severity > .info {
            lines.append(
                paint(finding.severity == .critical ? .red : .yellow, "\(finding.code.rawValue): \(finding.message)"))
            if isWhole { lines.append("  " + finding.remedy) }
        }
        if traffic.hidesKeys {
            lines.append(paint(.dim, "Keys are hidden: you need the right to get etcdclusters/keys."))
        }
        return lines
    }

    private func table(_ part: Part, _ report: TrafficReport) -> Table {
        switch part {
        case .clients: clients(report)
        case .prefixes: keys(report.resources, "PREFIX")
        case .reads: keys(report.readKeys, "MOST READ")
        case .writes: keys(report.writtenKeys, "MOST WRITTEN")
        case .rules: rules
        case .members: members(report)
        case .slow: requests(report.slowRequests, "SLOW", at: report.time)
        case .large: requests(report.largeRequests, "LARGE", at: report.time)
        }
    }

    private func clients(_ report: TrafficReport) -> Table {
        let active = report.clients.filter { $0.load > 0 || $0.calls + $0.connections + $0.streams > 0 }
        let rows = active.map { client -> [TextTable.Cell] in
            let activity = client.mainActivity(in: report).map { "\($0.verb.rawValue) \(Self.cut($0.prefix))" }
            let name = Self.cut(client.name, to: 32) + (client.name == client.address ? "" : " (\(client.address))")
            return [.init(name)] + Self.cells(client.perSecond)
                + [client.calls, client.connections, client.streams].map { .init("\($0)") } + [.init(activity ?? "-")]
        }
        return (["CLIENT"] + Self.rates + ["WAITING", "CONNS", "STREAMS", "MOSTLY"], 1..<9, rows)
    }

    private func keys(_ entries: [KeyTraffic], _ heading: String) -> Table {
        let rows = entries.map { entry -> [TextTable.Cell] in
            [.init(Self.name(entry.key, isRange: entry.isRange)), .init(entry.verb.rawValue)]
                + Self.cells(entry.perSecond)
                + [.init(entry.client.isEmpty ? "-" : Self.cut(entry.client))]
        }
        return ([heading, "VERB"] + Self.rates + ["MOSTLY BY"], 2..<7, rows)
    }

    private var rules: Table {
        let rows = traffic.limits.map { count -> [TextTable.Cell] in
            [.init("\(count.policy)/\(count.rule)"), .init(count.mode.rawValue), .init(Self.number(count.demand))]
                + [count.waiting, count.delayed, count.rejected].map { .init("\($0)") }
                + [.init(count.lastClient.isEmpty ? "-" : Self.cut(count.lastClient))]
        }
        return (["RULE", "MODE", "REQ/S", "WAITING", "DELAYED", "REJECTED", "LAST LIMITED"], 2..<6, rows)
    }

    private func members(_ report: TrafficReport) -> Table {
        let rows = report.members.map { member -> [TextTable.Cell] in
            [.init(member.member)] + Self.cells(member.perSecond)
                + [member.calls, member.connections, member.watches].map { .init("\($0)") }
        }
        return (["MEMBER"] + Self.rates + ["CALLS", "CONNS", "WATCHES"], 1..<9, rows)
    }

    private func requests(_ requests: [NotableRequest], _ heading: String, at now: Timestamp) -> Table {
        let rows = requests.map { request -> [TextTable.Cell] in
            [
                Self.name(request.key, isRange: request.isRange), request.verb.rawValue,
                max(.zero, now - request.time).ageText, Self.time(request.latency.seconds),
                ByteCount(request.requestBytes &+ request.responseBytes).rounded, "\(request.scannedKeys)",
                request.code == 0 ? "OK" : "code \(request.code)", Self.cut(request.client),
            ].map { .init($0) }
        }
        return ([heading, "VERB", "AGO", "TOOK", "SIZE", "KEYS", "STATUS", "CLIENT"], 2..<6, rows)
    }

    private static let rates: [String] = ["REQ/S", "BYTES/S", "KEYS/S", "ERR/S", "LATENCY"]

    private static func cells(_ rates: TrafficRates) -> [TextTable.Cell] {
        [
            .init(number(rates.requests)), .init(size(rates.bytes)), .init(number(rates.scannedKeys)),
            .init(number(rates.errors), rates.errors > 0 ? .yellow : nil), .init(rates.latency.map(time) ?? "-"),
        ]
    }

    private static func name(_ key: String, isRange: Bool) -> String {
        key.isEmpty ? "-" : cut(key) + (isRange ? " .." : "")
    }

    /// A name without its middle, if it would push the figures off the screen; JSON has all of it.
    private static func cut(_ name: String, to length: Int = 48) -> String {
        let scalars = name.inert.unicodeScalars
        guard scalars.count > length else { return String(scalars) }
        return String(scalars.prefix(length / 2)) + "…" + String(scalars.suffix(length / 2 - 1))
    }

    private static func whole(_ number: Double) -> Int64 { Int64(min(max(0, number), 1e15).rounded()) }

    private static func number(_ number: Double) -> String {
        number > 0 && number < 10 ? max(0.1, number).tenths : "\(whole(number))"
    }

    private static func size(_ bytes: Double) -> String { ByteCount(whole(bytes)).rounded }

    private static func time(_ seconds: Double) -> String {
        seconds >= 1 ? "\(min(seconds, 1e9).tenths)s" : "\(number(seconds * 1000))ms"
    }
}
