import Model
import Report
import Store
import Transport

/// Serves what happened in a period that ends now: `GET /report?since=12h`, or with a time.
///
/// `namespace`, `cluster` (names with commas) and `labelSelector` select a part. `detail=full` lifts the limit of the
/// timeline, and `newest` sets another one. `view=page` answers with the dashboard's elements.
/// It reads only the store, so every controller can answer.
struct PeriodEndpoint: Sendable {
    /// The endpoint of the present report, whose rights apply.
    let present: ReportEndpoint
    let store: RecordStore
    let kinds: KindIndex
    let now: Timestamp

    func respond(
        _ request: HTTPServerRequest, of requester: Requester
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" || request.method == "HEAD" else { throw .methodNotAllowed }
        guard !request.isOn("watch") else { throw APIStatus(.badRequest, "since: a period cannot be watched") }
        let report: PeriodReport = try await report(request, of: requester)
        return .json(request.query("view") == "page" ? PeriodPage(report).encoded : report.encoded)
    }

    private func report(_ request: HTTPServerRequest, of requester: Requester) async throws(APIStatus) -> PeriodReport {
        var scope: ReportScope = try await present.scope(request, of: requester)
        let period: TimeSpan = try period(of: request)
        let extent: PeriodBuilder.Extent =
            try request.number("newest", atLeast: 1).map { .newest($0) }
            ?? (request.query("detail") == "full" ? .full : .usual)
        let selection: PeriodSelection = try PeriodSelection(request, within: scope)
        scope.cluster = selection.names.count == 1 ? selection.names.first : nil
        let (reports, store, chosen): (FleetReports, RecordStore, ReportScope) = (present.reports, store, scope)
        let history: Task<Result<JournalExcerpt, StoreError>, Never> = Task {
            do throws(StoreError) {
                // The journal of the controller also says when the history began.
                return .success(
                    try await store.journals(during: period) { $0 == .controller || selection.has($0, labels: $1) })
            } catch {
                return .failure(error)
            }
        }
        let clusters: [ClusterReport] = try await answering { () async throws(StoreError) in
            try await reports.report(chosen).clusters
        }.filter { selection.has(JournalSubject(namespace: $0.namespace, name: $0.name), labels: $0.labels) }
        var excerpt: JournalExcerpt = selection.visiblePart(
            of: try await answering { () async throws(StoreError) in try await history.value.get() }, besides: clusters)
        if present.access.refusal(of: AccessAttributes(.list, EtcdCluster.kind), to: requester) != nil {
            let all: [ClusterJournal] = excerpt.journals
            excerpt.journals = try await answering { () async throws(StoreError) in
                try await withoutFormerNamespaces(all, during: period)
            }
        }
        let known: Set<String> = Set(clusters.map(\.name) + excerpt.journals.map(\.subject.name))
        if let missing = selection.names.subtracting(known).min() {
            throw APIStatus(.notFound, "there is no cluster \"\(missing.inert)\", and the history knows none")
        }
        var readsAll: [[String]: Bool] = [:]
        return PeriodBuilder(excerpt, present: clusters, during: period, extent).report { change, subject in
            let key: [String] = [change.kind, subject.namespace]
            let isAllowed: Bool = readsAll[key] ?? mayGet(change.kind, "", in: subject.namespace, requester)
            readsAll[key] = isAllowed
            return isAllowed || mayGet(change.kind, change.name, in: subject.namespace, requester)
        }
    }

    /// Leaves out what happened in an earlier namespace of the same name, which another tenant may have had.
    private func withoutFormerNamespaces(
        _ journals: [ClusterJournal], during period: TimeSpan
    ) async throws(StoreError) -> [ClusterJournal] {
        var own: [ClusterJournal] = []
        for var journal in journals {
            let name: String = journal.subject.namespace
            // The namespace `default` is never deleted.
            if !name.isEmpty, name != "default", let namespace = try await store.find(Namespace.self, named: name),
                let created = namespace.metadata.creationTimestamp, let first = journal.firstTime, first < created
            {
                if let removal = journal.removalTime, removal <= created { continue }
                if created >= period.start.wholeSeconds {
                    journal = try await store.journal(during: TimeSpan(created, period.end), of: journal.subject)
                    journal.begin(at: created)
                }
            }
            own.append(journal)
        }
        return own
    }

    private func mayGet(_ kindName: String, _ name: String, in namespace: String, _ requester: Requester) -> Bool {
        guard let kind = kinds.all.first(where: { $0.kind.name == kindName })?.kind else { return kindName.isEmpty }
        let action: AccessAttributes = AccessAttributes(
            .get, kind, namespace: kind.isNamespaced ? namespace : "", name: name)
        return present.access.refusal(of: action, to: requester) == nil
    }

    private func period(of request: HTTPServerRequest) throws(APIStatus) -> TimeSpan {
        let text: String = request.query("since") ?? ""
        guard let start = Timestamp(text) ?? Duration(goText: text).map({ now - $0 }) else {
            throw APIStatus(
                .badRequest, "since: \"\(text.inert)\" is not valid; use a duration such as 12h, or a time in RFC 3339")
        }
        guard start < now else {
            throw APIStatus(.badRequest, "since: \(start) is not in the past; the controller's clock shows \(now)")
        }
        return TimeSpan(start, now)
    }
}

extension ClusterJournal {
    /// Removes the entries from before a whole second; of the changes within that second, only creations are new.
    fileprivate mutating func begin(at start: Timestamp) {
        changes.removeAll { $0.time < start || $0.time.wholeSeconds == start && $0.action != .created }
        incidents.removeAll { incident in incident.end.map { $0 <= start } ?? false }
        for index in incidents.indices where !incidents[index].spells.isEmpty {
            incidents[index].spells.removeAll { $0.end <= start }
            incidents[index].start = incidents[index].spells.first?.start ?? start
        }
        let creation: RecordedChange? = changes.first { $0.action == .created && $0.kind == EtcdCluster.kind.name }
        firstTime = creation?.time.wholeSeconds ?? start
    }
}
