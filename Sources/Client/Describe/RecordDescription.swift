import Manifests
import Model
import Report

/// A record as text for people: its identity, status, conditions, spec and events.
struct RecordDescription {
    let kind: Kind
    let now: Timestamp
    let paint: Paint
    var events: [Event] = []
    var inspections: [EtcdInspection] = []
    var backups: [EtcdBackup] = []
    var trends: ClusterTrends?
    /// The incidents of an inspection, and the times in which no controller watched.
    var timeline: [PeriodEntry] = []

    /// The description of one record of `kind`, as lines.
    ///
    /// - Throws: an error if the document is not a valid record of the kind.
    func lines(_ document: Value) throws -> [String] {
        var metadata = Decoding.ignoringUnknownFields
        let identity = ObjectMeta.decode(document["metadata"] ?? [:], &metadata) ?? ObjectMeta()
        var lines = head(identity)
        var warnings: [String] = []
        func read<Record: Resource>() throws -> Record {
            let answer: RecordAnswer<Record> = try RecordAnswer(document)
            warnings = answer.warnings
            return answer.record
        }
        switch kind {
        case EtcdCluster.kind: lines += cluster(try read())
        case EtcdInspection.kind: lines += inspection(try read())
        case EtcdBackup.kind: lines += backup(try read())
        case EtcdMigration.kind: lines += migration(try read())
        case EtcdGateway.kind: lines += GatewayDescription(text: self).lines(try read())
        case EtcdRollout.kind:
            lines += FleetRolloutText(rollout: try read(), text: self).progress(listsAll: false)
        case Secret.kind: lines += secret(try read())
        default: break
        }
        lines += warnings.map { paint(.yellow, "warning: \($0)") } + conditions(document)
        if kind != Secret.kind { lines += rest(document) }
        return paint.fitting(lines + eventLines())
    }

    // MARK: Parts that every record has

    private func head(_ metadata: ObjectMeta) -> [String] {
        var rows: [(String, String)] = [("Kind", kind.name), ("Name", metadata.name)]
        if !metadata.namespace.isEmpty { rows.append(("Namespace", metadata.namespace)) }
        if !metadata.labels.isEmpty { rows.append(("Labels", Self.pairs(metadata.labels))) }
        if !metadata.annotations.isEmpty { rows.append(("Annotations", Self.pairs(metadata.annotations))) }
        if let owner = metadata.ownerReferences.first { rows.append(("Owner", "\(owner.kind)/\(owner.name)")) }
        if let created = metadata.creationTimestamp { rows.append(("Created", moment(created))) }
        if let deleted = metadata.deletionTimestamp {
            rows.append(("Deletion", "requested at \(moment(deleted)), not finished"))
        }
        return facts(rows)
    }

    private func conditions(_ document: Value) -> [String] {
        let conditions = (document[path: "status", "conditions"]?.array ?? []).compactMap { value in
            var decoding = Decoding.notingUnknown
            return Condition.decode(value, &decoding)
        }
        guard !conditions.isEmpty else { return [] }
        var table = TextTable(["TYPE", "STATUS", "LAST CHANGE", "REASON", "MESSAGE"])
        for condition in conditions {
            let style: Paint.Style =
                switch condition.status {
                case .true: .green
                case .false: .yellow
                case .unknown: .magenta
                }
            table.add([
                .init(condition.type.rawValue), .init(condition.status.rawValue, style),
                .init(condition.lastTransitionTime.map { "\(age($0)) ago" } ?? "-"), .init(condition.reason),
                .init(condition.message),
            ])
        }
        return section("Conditions", table.lines(paint))
    }

    /// The spec as YAML.
    ///
    /// Kinds without a description of their own show all their fields.
    private func rest(_ document: Value) -> [String] {
        let isDescribed = [
            EtcdCluster.kind, EtcdInspection.kind, EtcdBackup.kind, EtcdMigration.kind, EtcdGateway.kind,
            EtcdRollout.kind,
        ].contains(kind)
        let shown = (document.members ?? [:]).filter { member in
            isDescribed ? member.key == "spec" : !["apiVersion", "kind", "metadata"].contains(member.key)
        }
        return shown.flatMap { member in
            section(member.key.prefix(1).uppercased() + member.key.dropFirst(), yaml(member.value))
        }
    }

    private func eventLines() -> [String] {
        guard kind != Event.kind else { return [] }
        guard !events.isEmpty else { return section("Events", ["none"]) }
        var table = TextTable(["LAST SEEN", "COUNT", "TYPE", "REASON", "MESSAGE"], rightAligned: [1])
        for event in events.sorted(by: { $0.precedes($1) }) {
            // A repeated event stands at its last occurrence.
            let since: String = event.firstTimestamp.map { event.count > 1 ? " in \(age($0))" : "" } ?? ""
            table.add([
                .init(event.lastTimestamp.map { "\(age($0)) ago" } ?? "-"), .init("\(event.count)\(since)"),
                .init(event.type, event.type == "Normal" ? nil : .yellow), .init(event.reason), .init(event.message),
            ])
        }
        return section("Events", table.lines(paint))
    }

    // MARK: Text

    /// Names and values, with the values in one column.
    func facts(_ rows: [(String, String)]) -> [String] {
        let width = max(14, (rows.map(\.0.count).max() ?? 0) + 2)
        // The further lines of a value are indented. A value therefore cannot imitate another row.
        let continued = "\n" + String(repeating: " ", count: width)
        return rows.map { name, value in
            paint(.dim, name + String(repeating: " ", count: max(1, width - name.count)))
                + value.replacing("\n", with: continued)
        }
    }

    /// A heading with indented lines below it; nothing if there are no lines.
    func section(_ title: String, _ lines: [String]) -> [String] {
        lines.isEmpty ? [] : ["", paint(.bold, title)] + lines.map { $0.isEmpty ? "" : "  \($0)" }
    }

    func yaml(_ value: Value) -> [String] {
        value.yaml.split(separator: "\n", omittingEmptySubsequences: false).dropLast().map(String.init)
    }

    func age(_ moment: Timestamp) -> String { max(.zero, now - moment).ageText }

    func moment(_ moment: Timestamp) -> String {
        moment > now ? "\(moment) (in \((moment - now).ageText))" : "\(moment) (\(age(moment)) ago)"
    }

    private static func pairs(_ pairs: [String: String]) -> String {
        pairs.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: ", ")
    }
}
