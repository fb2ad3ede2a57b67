import Model
import Report

/// Formats the clusters that need no attention, with one line each.
struct FleetTable {
    let clusters: [ClusterReport]
    let paint: Paint
    let now: Timestamp

    /// Whether one line is enough for a cluster.
    static func fits(_ cluster: ClusterReport) -> Bool {
        cluster.state == .ok
            || [.hibernated, .retired].contains(cluster.state)
                && cluster.findings.allSatisfy { $0.severity == .info || $0.isAccepted }
    }

    var lines: [String] {
        let notes: [String] = clusters.map(Self.notes)
        let hasNotes: Bool = notes.contains { !$0.isEmpty }
        var table: TextTable = TextTable(
            ["CLUSTER", "STATE", "MEMBERS", "VERSION", "REVISION", "WOULD LOSE"] + (hasNotes ? ["NOTES"] : []))
        for (cluster, note) in zip(clusters, notes) {
            let serves: Bool = cluster.state == .ok
            let cells: [TextTable.Cell] = [
                .init(cluster.displayName, .bold), .init(cluster.state.rawValue, cluster.state.style),
                .init(serves ? "\(cluster.readyMembers)/\(cluster.votingMembers)" : "-"), .init(cluster.version),
                .init(cluster.revision.map { "\(serves ? "" : ">=")\($0)" } ?? "-"),
                .init(
                    cluster.loss.extent == .notServing ? "-" : cluster.loss.text(at: now),
                    cluster.loss.style == .green ? nil : cluster.loss.style),
            ]
            table.add(cells + (hasNotes ? [.init(note, .dim)] : []))
        }
        let hint: String = "For the members, backups and findings of a cluster, run `lodestone report NAME`."
        return table.lines(paint) + [paint(.dim, hint)]
    }

    /// The part that a cluster has in a move, and the codes of its findings.
    private static func notes(of cluster: ClusterReport) -> String {
        var notes: [String] = []
        if !cluster.backup.standbyOf.isEmpty { notes.append("standby of \(cluster.backup.standbyOf)") }
        if !cluster.successor.isEmpty { notes.append("its successor is \(cluster.successor)") }
        for reported in cluster.findings {
            let acceptance: String? = reported.accepted.map { " (accepted until \($0.until): \($0.reason))" }
            let note: String = reported.finding.code.rawValue + (acceptance ?? "")
            if !notes.contains(note) { notes.append(note) }
        }
        return notes.joined(separator: ", ")
    }
}
