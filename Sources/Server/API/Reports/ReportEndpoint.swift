import Model
import Report
import Store
import Transport

/// Serves the status of the fleet: `GET /report`, for the clusters that the user may list.
///
/// `namespace` and `cluster` select a part, `detail=brief` leaves out members and inspections, and `detail=problems`
/// does so for clusters in state OK. `watch=true` streams a line with the changes once a second, or every few seconds
/// for thousands of clusters. `first` limits the clusters in the first line.
struct ReportEndpoint: Sendable {
    /// The kinds that a report is built from; a user needs the right to list all of them.
    static let kinds: [Kind] = [EtcdCluster.kind, EtcdInspection.kind, EtcdBackup.kind, EtcdMigration.kind]

    let access: AccessControl
    let reports: FleetReports

    /// Responds with a report, or with a stream of changes.
    ///
    /// - Throws: `.forbidden` if the user may not list clusters in any selected namespace.
    func respond(
        _ request: HTTPServerRequest, of requester: Requester
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" || request.method == "HEAD" else { throw .methodNotAllowed }
        let isBrief = request.query("detail") == "brief"
        guard request.isOn("watch") else {
            return .json(bytes: Self.json(of: try await report(request, isBrief, of: requester)))
        }
        let scope = try await scope(request, of: requester)
        let first = try request.number("first", atLeast: 1)
        let stream = HTTPServerStream { writer in
            var feed = ReportFeed(first: first)
            do {
                while true {
                    let start = ContinuousClock.now
                    let report: StatusReport
                    do throws(APIStatus) {
                        report = try await self.report(request, isBrief, of: requester)
                    } catch {
                        // The stream ends with the reason.
                        try await writer.write(WatchLineWriter.line(error))
                        return .finished
                    }
                    try await writer.write(feed.next(report).jsonBytes + [UInt8(ascii: "\n")])
                    if feed.lacks(report) {
                        try await writer.write(feed.next(report).jsonBytes + [UInt8(ascii: "\n")])
                    }
                    try await Task.sleep(for: ReportPace.pause(after: .now - start))
                }
            } catch {
                // The client has left or the server stops.
                return .finished
            }
        }
        let response = HTTPServerResponse(
            status: 200,
            headers: [
                HTTPServerField("Content-Type", "application/json"),
                HTTPServerField("Cache-Control", "no-cache, private"),
            ],
            body: .stream(stream))
        // Each report checks the rights again. This also ends the stream when the session or the token ends.
        let right = AccessAttributes(.list, EtcdCluster.kind, namespace: scope.namespaces?.min() ?? "")
        let guarded = access.guarded(response, right, for: requester)
        return request.acceptsGzip ? Self.compressed(guarded) : guarded
    }

    /// Encodes one cluster at a time, because the document of a large fleet needs many times the memory of its JSON.
    private static func json(of report: StatusReport) -> [UInt8] {
        var outline: StatusReport = report
        outline.clusters = Array(report.clusters.prefix(1))
        var json: [UInt8] = outline.encoded.jsonBytes
        guard let list = JSONOutline.member("clusters", of: json) else { return json }
        let rest: [UInt8] = Array(json[(list.upperBound - 1)...])
        json.removeLast(rest.count)
        for cluster in report.clusters.dropFirst() {
            json.append(UInt8(ascii: ","))
            json += cluster.encoded.jsonBytes
        }
        json += rest
        return json
    }

    /// Compresses a stream, with the reason that ends it when the user loses the right to it.
    private static func compressed(_ response: HTTPServerResponse) -> HTTPServerResponse {
        guard case .stream(var stream) = response.body else { return response }
        let produce = stream.produce
        stream.produce = { writer in await produce(writer.compressing()) }
        var response = response
        response.headers.append(HTTPServerField("Content-Encoding", "gzip"))
        response.body = .stream(stream)
        return response
    }

    private func report(
        _ request: HTTPServerRequest, _ isBrief: Bool, of requester: Requester
    ) async throws(APIStatus) -> StatusReport {
        let scope = try await scope(request, of: requester)
        var report = try await answering { () async throws(StoreError) in try await reports.report(scope) }
        if isBrief { report.clusters = report.clusters.map(\.brief) }
        if request.query("detail") == "problems" {
            for index in report.clusters.indices where report.clusters[index].state == .ok {
                (report.clusters[index].members, report.clusters[index].inspections) = ([], [])
            }
        }
        return report
    }

    /// Returns the selected part of the fleet, as far as the user may see it now.
    func scope(
        _ request: HTTPServerRequest, of requester: Requester
    ) async throws(APIStatus) -> ReportScope {
        let namespace = request.query("namespace") ?? ""
        let cluster = request.query("cluster").flatMap { $0.isEmpty ? nil : $0 }
        var scope = ReportScope(namespaces: namespace.isEmpty ? nil : [namespace], cluster: cluster)
        guard let refusal = refusal(in: namespace, to: requester) else {
            let isWhole = namespace.isEmpty && cluster == nil
            scope.hasFindings =
                isWhole && access.refusal(of: AccessAttributes("get", path: "/findings"), to: requester) == nil
            scope.hasGateways = listsGateways(in: namespace, requester)
            return scope
        }
        guard namespace.isEmpty else { throw refusal }
        let all = try await answering { () async throws(StoreError) in try await reports.namespaces() }
        let visible = all.filter { self.refusal(in: $0, to: requester) == nil }
        // An empty report would look like an empty fleet.
        guard !visible.isEmpty else { throw refusal }
        scope.namespaces = Set(visible)
        scope.hasGateways = visible.allSatisfy { listsGateways(in: $0, requester) }
        return scope
    }

    /// A role from before gateways existed still gets the report, without them.
    private func listsGateways(in namespace: String, _ requester: Requester) -> Bool {
        access.refusal(of: AccessAttributes(.list, EtcdGateway.kind, namespace: namespace), to: requester) == nil
    }

    private func refusal(in namespace: String, to requester: Requester) -> APIStatus? {
        Self.kinds.compactMap {
            access.refusal(of: AccessAttributes(.list, $0, namespace: namespace), to: requester)
        }.first
    }
}
