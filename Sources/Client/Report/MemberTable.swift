import Inspectors
import Model
import Report

/// Formats the members with their revisions and key counts, and below them what was compared, and when.
struct MemberTable {
    let members: [MemberReport]
    /// The version that the reader has seen already; members show theirs only if one differs.
    var version: String = ""
    var comparison: LastComparison?
    let paint: Paint
    let now: Timestamp

    var lines: [String] {
        guard !members.isEmpty else { return ["no members yet"] }
        let showsVersions: Bool = members.contains { !$0.status.version.isEmpty && $0.status.version != version }
        var table: TextTable = TextTable(
            ["MEMBER", "ROLE", "PHASE", "REVISION", "KEYS", "LAG", "DB SIZE", "IN USE"]
                + (showsVersions ? ["VERSION"] : []),
            rightAligned: [3, 4, 5, 6, 7])
        for member in members {
            let status: MemberStatus = member.status
            let cells: [TextTable.Cell] = [
                .init(status.name), .init(status.role.rawValue), .init(status.phase.rawValue, status.phase.style),
                cell(status.revision, differs: member.revisionDiffers, old: status.figuresTime == nil ? nil : ">="),
                cell(status.keys, differs: member.keysDiffer, old: member.areKeysStale == true ? "? " : nil),
                .init(member.lag.map { String($0) } ?? "-"), .init(status.dbSize?.rounded ?? "-"),
                .init(status.dbSizeInUse?.rounded ?? "-"),
            ]
            table.add(cells + (showsVersions ? [.init(status.version.isEmpty ? "-" : status.version)] : []))
        }
        return table.lines(paint) + differences + ages
            + [countLine, comparisonLine].compactMap(\.self).map { paint(.dim, $0) }
    }

    /// `old` is the sign before a figure that is not current.
    private func cell(_ figure: Int64?, differs: Bool?, old: String?) -> TextTable.Cell {
        guard let figure else { return "-" }
        if differs == true { return TextTable.Cell("! \(figure)", .red) }
        return TextTable.Cell("\(old ?? "")\(figure)", old == nil ? nil : .dim)
    }

    private var differences: [String] {
        var lines: [String] = []
        let byRevision: [String] = members.filter { $0.revisionDiffers == true }.map(\.status.name)
        if !byRevision.isEmpty { lines.append("! The revision differs at \(byRevision.listed.printable).") }
        let byKeys: [MemberStatus] = members.filter { $0.keysDiffer == true }.map(\.status)
        if let revision = byKeys.first?.keysRevision {
            lines.append("! At revision \(revision), the key count differs at \(byKeys.map(\.name).listed.printable).")
        }
        return lines.map { paint(.red, $0) }
    }

    /// The ages of the figures that are not current.
    private var ages: [String] {
        let silent: [MemberStatus] = members.map(\.status).filter { $0.revision != nil }
        let figures: [String] = Set(silent.compactMap(\.figuresTime)).sorted().map { time in
            "The figures of \(silent.filter { $0.figuresTime == time }.map(\.name).listed.printable) are from \(age(time))."
        }
        return figures
            + members.compactMap { member in
                let status: MemberStatus = member.status
                guard member.areKeysStale == true, let time = status.keysTime else { return nil }
                // A count that is much older than the other figures needs its own age.
                if let others = status.figuresTime, others - time <= KeyCount.lifetime { return nil }
                return "? The keys of \(status.name.printable) were counted \(age(time))."
            }
    }

    private var countLine: String? {
        let counts: [KeyCount] = members.filter { $0.areKeysStale == false }.compactMap(\.status.keyCount)
        guard let oldest = counts.min(by: { $0.time < $1.time }) else { return nil }
        let counted: String = "Keys counted \(age(oldest.time))"
        guard let revision = oldest.revision, counts.allSatisfy({ $0.revision == revision }) else {
            if counts.allSatisfy({ $0.revision == nil }) { return counted + " by etcd's metrics, which are not exact." }
            return counted + (counts.count > 1 ? ", not at one revision: the numbers can differ." : ".")
        }
        let isEqual: Bool = counts.count > 1 && counts.allSatisfy { $0.keys == oldest.keys }
        return "\(counted) at revision \(revision)" + (isEqual ? ": equal on \(counts.count) members." : ".")
    }

    private var comparisonLine: String? {
        guard let comparison else { return nil }
        let source: String = ComparisonSource(rawValue: comparison.evidence)?.words ?? comparison.evidence.printable
        return "Values compared \(age(comparison.time)) at revision \(comparison.revision), by \(source)."
    }

    private func age(_ time: Timestamp) -> String { "\(max(.zero, now - time).ageText) ago" }
}
