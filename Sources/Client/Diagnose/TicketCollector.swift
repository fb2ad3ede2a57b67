import Build
import Model
import Observers
import Report
import Transport

/// Collects the files about one cluster from the controller, with the rights of the user.
///
/// A request that fails costs only its file.
struct TicketCollector: Sendable {
    private typealias Entry = TicketArchive.Entry

    let client: APIClient
    /// The record as the controller sent it.
    let document: Value
    let cluster: EtcdCluster
    /// The greatest age of a line of the logs; nil for all lines.
    let since: Duration?
    /// Whether members are asked for new profiles.
    let takesProfiles: Bool
    let now: Timestamp

    private var namespace: String { cluster.metadata.namespace }
    private var path: String { RecordQuery(EtcdCluster.kind, namespace: namespace, name: cluster.metadata.name).path }

    /// Collects the files; all members are asked at once.
    func archive(in directory: String) async -> TicketArchive {
        let members = await withTaskGroup(of: [Entry].self) { group in
            for member in cluster.status.members { group.addTask { await entries(of: member.name) } }
            return await group.reduce(into: []) { $0 += $1 }.sorted { $0.path < $1.path }
        }
        let none = members.isEmpty ? [Entry(missing: "members", because: "the record has no members yet")] : []
        let version = try? await client.json("GET", "/version")
        let controller = [version?["gitVersion"], version?["gitCommit"]].map { $0?.string?.inert ?? "unknown" }
        return TicketArchive(
            directory: directory, time: now,
            heading: [
                "Diagnosis of EtcdCluster \(namespace)/\(cluster.metadata.name) at \(now)",
                "lodestone \(Version.current), commit \(Version.commit)",
                "controller \(controller[0]), commit \(controller[1]), at \(client.server)",
            ], entries: await records() + members + none + keptProfiles())
    }

    // MARK: Records

    private func records() async -> [Entry] {
        let name = cluster.metadata.name
        var entries = [Entry("cluster.yaml", "the record", bytes: Self.yaml(Redaction.record(document)))]
        var subjects: Set<[String]> = [[EtcdCluster.kind.name, name]]
        var partlyUnknown: [String] = (try? RecordAnswer<EtcdCluster>(document))?.partlyUnknown ?? []
        func list<Record: Resource>(_ isOwn: (Record) -> Bool) async -> [Record]? {
            var records: [Record]?
            entries.append(
                await Entry("\(Record.kind.plural).yaml", "the records of this kind") {
                    let items = try await client.list(RecordQuery(Record.kind, namespace: namespace)).items
                    let own = try items.map { ($0, try RecordAnswer<Record>($0)) }.filter { isOwn($0.1.record) }
                    records = own.map(\.1.record)
                    partlyUnknown += own.flatMap(\.1.partlyUnknown)
                    return Self.yaml(.list(of: own.map { Redaction.record($0.0) }))
                })
            subjects.formUnion((records ?? []).map { [Record.kind.name, $0.metadata.name] })
            return records
        }
        let inspections: [EtcdInspection]? = await list { $0.spec.clusterRef.name == name }
        let backups: [EtcdBackup]? = await list { $0.spec.clusterRef.name == name }
        let migrations: [EtcdMigration]? = await list { !FleetRecords.between([cluster], [$0]).isEmpty }
        // Lists leave out the record of a way back.
        for back in (migrations ?? []).compactMap({ $0.status.wayBack?.migration }) where !back.isEmpty {
            let query: RecordQuery = RecordQuery(EtcdMigration.kind, namespace: namespace, name: back)
            subjects.insert([EtcdMigration.kind.name, back])
            entries.append(
                await Entry("way-back-\(MemberPageSource.fileName(of: back)).yaml", "the way back of a migration") {
                    let record: Value? = try await client.find(query)
                    return Self.yaml(.list(of: record.map { [Redaction.record($0)] } ?? []))
                })
        }
        // Most clusters have no gateway, and a role may lack the right to list them.
        let hasGateway = (try? await client.gateways(in: namespace))?.contains { $0.clusterName == name } ?? false
        let gateways: [EtcdGateway]? = hasGateway ? await list { $0.clusterName == name } : []
        entries.append(await Entry("events.txt", "the events of all these records") { try await events(of: subjects) })
        // Without these records, a report would show problems that do not exist.
        guard let inspections, let backups, let migrations else {
            return [Entry(missing: "report.txt", because: "it needs the inspections, backups and migrations")] + entries
        }
        let report = FleetRecords(
            clusters: [cluster], inspections: inspections, backups: backups, migrations: migrations,
            gateways: gateways ?? []
        )
        .with(partlyUnknown: Set(partlyUnknown)).report(at: now)
        let lines = ReportText(paint: Paint(isEnabled: false), detail: .full, isSelection: true).lines(report)
        let json = OutputFormat.json.text(of: Redaction.document(report.encoded))
        return [
            Entry("report.txt", "the status report", bytes: Self.text(lines)),
            Entry("report.json", "the status report for programs", bytes: Array(json.utf8)),
        ] + entries
    }

    private func events(of subjects: Set<[String]>) async throws -> [UInt8] {
        let events: [Event] = try await client.records(RecordQuery(Event.kind, namespace: namespace))
        return Self.text(
            events.filter { subjects.contains([$0.involvedObject.kind, $0.involvedObject.name]) }.map { event in
                let subject = "\(event.involvedObject.kind.lowercased())/\(event.involvedObject.name)"
                let repeats =
                    event.count > 1 ? " (\(event.count) times since \(event.firstTimestamp?.description ?? "?"))" : ""
                return "\(event.lastTimestamp?.description ?? "?") \(event.type) \(event.reason) \(subject)\(repeats): "
                    + event.message
            }.sorted())
    }

    private static func yaml(_ document: Value) -> [UInt8] { Array(OutputFormat.yaml.text(of: document).utf8) }

    /// Lines that are safe to show on a terminal.
    private static func text(_ lines: [String]) -> [UInt8] {
        lines.flatMap { (Paint(isEnabled: false).finished(Redaction.text($0)) + "\n").utf8 }
    }

    // MARK: Members

    private func entries(of member: String) async -> [Entry] {
        let folder = "members/\(MemberPageSource.fileName(of: member))"
        async let log = Entry("\(folder)/etcd.log", "the log") { try await self.log(of: member) }
        var entries = [
            await Entry("\(folder)/metrics.txt", "the metrics") {
                try await client.bytes(path + "/metrics", [("member", member)])
            }
        ]
        // After one failure the next profile would fail too, and a member that hangs takes long to fail.
        var obstacle = takesProfiles ? nil : "--no-profiles was given"
        for profile in MemberProfile.allCases {
            let file = "\(folder)/\(profile.rawValue).pb.gz"
            if let obstacle {
                entries.append(Entry(missing: file, because: obstacle))
                continue
            }
            let entry = await Entry(file, "the \(profile.rawValue) profile") {
                try await client.bytes(path + "/profiles", [("member", member), ("profile", profile.rawValue)])
            }
            entries.append(entry)
            if entry.bytes == nil { obstacle = entry.note }
        }
        return await entries + [log]
    }

    /// The controller has removed the values and credentials.
    private func log(of member: String) async throws -> [UInt8] {
        let age = since.map { [("sinceSeconds", "\($0.components.seconds)")] } ?? []
        let bytes = try await client.bytes(path + "/log", [("member", member)] + age)
        guard !bytes.isEmpty else {
            let period = since.map { " in the last \($0.goText)" } ?? ""
            throw CommandFailure("the member has written no line\(period), or its machine does not answer")
        }
        return bytes
    }

    private func keptProfiles() async -> [Entry] {
        let list = await Entry("leaks", "") { try await client.bytes(path + "/profiles", []) }
        guard let names = list.bytes else { return [list] }
        var entries: [Entry] = []
        for name in String(decoding: names, as: UTF8.self).split(separator: "\n").map(String.init) {
            entries.append(
                await Entry(
                    "leaks/\(MemberPageSource.fileName(of: name, limit: 90))", "a profile from the time of a leak"
                ) {
                    try await client.bytes(path + "/profiles", [("kept", name)])
                })
        }
        return entries
    }
}
