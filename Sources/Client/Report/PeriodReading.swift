import Model
import Report

/// The report of a period, as the controller sent it.
struct PeriodReading {
    let document: Value

    /// Reads the report; `namespace` is nil for all that the user may read.
    init(
        since: Timestamp, namespace: String?, clusters: [String], labels: String? = nil, isFull: Bool,
        further: [(String, String)] = [], from client: APIClient
    ) async throws {
        let parameters: [(String, String)] = [
            ("since", since.text(fractionDigits: 3)), ("namespace", namespace ?? ""),
            ("cluster", clusters.joined(separator: ",")), ("labelSelector", labels ?? ""),
            ("detail", isFull ? "full" : ""),
        ]
        document = try await client.json("GET", "/report", (parameters + further).filter { !$0.1.isEmpty })
        // An older controller ignores the parameter.
        guard document["since"] != nil else {
            throw CommandFailure("the controller keeps no history; upgrade it to the version of this command")
        }
    }

    /// The newest incidents that an inspection has found; a health inspection also has the outages of its cluster.
    static func timeline(of inspection: EtcdInspection, from client: APIClient) async throws -> [PeriodEntry] {
        let limit: Int = inspection.spec.historyLimit
        guard limit > 0, inspection.status.lastRunTime != nil, let created = inspection.metadata.creationTimestamp
        else {
            return []
        }
        let selection: [(String, String)] = [
            ("inspection", inspection.metadata.name), ("outages", inspection.spec.type == .health ? "true" : ""),
            ("newest", String(limit)),
        ]
        return try await PeriodReading(
            since: created, namespace: inspection.metadata.namespace, clusters: [inspection.spec.clusterRef.name],
            isFull: false, further: selection, from: client
        ).report().entries
    }

    var state: ReportState { document["state"]?.string.flatMap(ReportState.init(rawValue:)) ?? .unknown }

    var hasClusters: Bool { document["clusters"] != nil }

    func report() throws -> PeriodReport {
        var decoding: Decoding = .notingUnknown
        guard let report = PeriodReport.decode(document, &decoding) else {
            throw APIError.unreadable(decoding.problems.first?.description ?? "")
        }
        return report
    }

    func print(as output: OutputFormat, in session: Session) throws {
        guard !output.isDocument else { return try session.console.write(output.text(of: document)) }
        for line in PeriodText(paint: session.console.page).lines(try report()) { try session.console.print(line) }
    }
}
