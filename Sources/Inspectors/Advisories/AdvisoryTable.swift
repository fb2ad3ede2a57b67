public import Model

/// The known defects of etcd 3.3 to 3.7, as of December 2026.
///
/// The table is text, so that it stays short and easy to compare with release notes. Each defect begins with a line of
/// its name, its kind and the affected releases: `3.5.0-3.5.3` is fixed in 3.5.3, and `3.5.0-` has no fix. After `if`
/// come the conditions, and after `on` what triggers the defect. Then follow the summary and, after `>`, the remedy.
/// `&` continues a first line.
public enum AdvisoryTable {
    /// All defects, the gravest first.
    public static let all: [Advisory] =
        entries(of: critical, .critical) + entries(of: high, .high) + entries(of: medium, .medium)
        + entries(of: low, .low)

    /// The defects of a version that matter for a cluster, the gravest first.
    ///
    /// - Parameters:
    ///   - version: The version.
    ///   - use: How the cluster is used.
    /// - Returns: The defects; `isCertain` is false if the cluster does not show whether a condition holds.
    public static func defects(
        of version: EtcdVersion, in use: AdvisoryUse
    ) -> [(advisory: Advisory, isCertain: Bool)] {
        all.compactMap { advisory in
            guard advisory.releases(around: version) != nil else { return nil }
            return advisory.applies(in: use).map { (advisory, $0) }
        }
    }

    // MARK: Reading

    private static func entries(of text: String, _ severity: Advisory.Severity) -> [Advisory] {
        var entries: [Advisory] = []
        var (head, summary, remedy) = ("", "", "")
        func close() {
            if let entry = entry(head, severity, summary, remedy) { entries.append(entry) }
            (head, summary, remedy) = ("", "", "")
        }
        func join(_ text: String, _ more: Substring) -> String { text.isEmpty ? String(more) : "\(text) \(more)" }
        for line in text.split(separator: "\n") {
            if line.hasPrefix("& ") {
                head = join(head, line.dropFirst(2))
            } else if line.hasPrefix("  > ") {
                remedy = join(remedy, line.dropFirst(4))
            } else if line.hasPrefix("  ") {
                summary = join(summary, line.dropFirst(2))
            } else {
                close()
                head = String(line)
            }
        }
        close()
        return entries
    }

    /// Reads a defect; nil if its first line is incomplete.
    private static func entry(
        _ head: String, _ severity: Advisory.Severity, _ summary: String, _ remedy: String
    ) -> Advisory? {
        let words = head.split(separator: " ")
        guard words.count > 2 else { return nil }
        let (ifs, ons) = (words.firstIndex(of: "if"), words.firstIndex(of: "on"))
        let conditions = ifs.map { words[($0 + 1)..<(ons ?? words.endIndex)] } ?? []
        return Advisory(
            id: String(words[0]), severity: severity, kind: String(words[1]),
            releases: words[2..<(ifs ?? ons ?? words.endIndex)].compactMap(releases),
            triggers: Set(ons.map { words[($0 + 1)...].map { String($0) } } ?? []), summary: summary, remedy: remedy,
            conditions: conditions.map { word in
                let parts = word.split(separator: "=", maxSplits: 1)
                return Advisory.Condition(name: String(parts[0]), value: parts.count > 1 ? String(parts[1]) : "")
            })
    }

    private static func releases(_ word: Substring) -> Advisory.Releases? {
        let ends = word.split(separator: "-")
        guard let start = ends.first, let first = EtcdVersion(String(start)) else { return nil }
        return Advisory.Releases(first: first, fixed: ends.count > 1 ? EtcdVersion(String(ends[1])) : nil)
    }
}
