import Model
import Report
import Store
import Transport

/// The part of the history that a request selects, and that its user may see.
struct PeriodSelection: Sendable {
    private static let gatewayCodes: Set<FindingCode> = [
        .gatewayDown, .gatewayDegraded, .gatewayUnknown, .gatewayCertificateExpires,
    ]

    /// The names of the clusters; empty for all.
    let names: Set<String>
    private let selector: LabelSelector
    private let scope: ReportScope
    /// The inspection whose incidents alone are selected; nil for all incidents and changes.
    private let inspection: String?
    /// Whether the outages are selected with those incidents; they belong to no inspection.
    private let hasOutages: Bool

    init(_ request: HTTPServerRequest, within scope: ReportScope) throws(APIStatus) {
        do {
            selector = try LabelSelector(request.query("labelSelector") ?? "")
        } catch {
            throw APIStatus(.badRequest, "\(error)")
        }
        names = Set((scope.cluster ?? "").split(separator: ",").map(String.init))
        self.scope = scope
        inspection = request.query("inspection")
        hasOutages = request.isOn("outages")
    }

    /// Whether a subject with its last labels is selected.
    func has(_ subject: JournalSubject, labels: [String: String]) -> Bool {
        if subject == .controller { return scope.hasFindings && selector.isEmpty }
        guard scope.namespaces?.contains(subject.namespace) ?? true else { return false }
        if subject.name.isEmpty { return names.isEmpty && selector.isEmpty }
        guard names.isEmpty || names.contains(subject.name) else { return false }
        return selector.isEmpty || selector.matches(labels.encoded.members ?? [:])
    }

    /// Leaves out what the present report leaves out, including the clusters of trial restores.
    func visiblePart(of excerpt: JournalExcerpt, besides clusters: [ClusterReport]) -> JournalExcerpt {
        var part: JournalExcerpt = excerpt
        let reported: Set<JournalSubject> = Set(clusters.map { JournalSubject(namespace: $0.namespace, name: $0.name) })
        part.journals.removeAll { $0.labels[EtcdCluster.drillKey] == "true" && !reported.contains($0.subject) }
        if !has(.controller, labels: [:]), let index = part.journals.firstIndex(where: { $0.subject == .controller }) {
            var start: ClusterJournal = ClusterJournal(.controller)
            start.firstTime = part.journals[index].firstTime
            part.journals[index] = start
        }
        for index in part.journals.indices where !scope.hasGateways {
            part.journals[index].incidents.removeAll { Self.gatewayCodes.contains($0.code) }
        }
        guard let inspection else { return part }
        for index in part.journals.indices {
            part.journals[index].changes = []
            part.journals[index].incidents.removeAll { incident in
                let isOutage: Bool = incident.impact != .serving || incident.code == .clusterDegraded
                return incident.source != inspection && !(hasOutages && isOutage)
            }
        }
        return part
    }
}
