import Model
import Report

/// The controller's checklist for one cluster, as `import` and `advise` show it.
struct ProductionList: Sendable {
    /// Empty if the user may not read reports.
    let items: [ChecklistItem]

    static func read(_ cluster: ObjectMeta, isFresh: Bool, with client: APIClient) async throws -> ProductionList {
        let path: String = RecordQuery(EtcdCluster.kind, namespace: cluster.namespace, name: cluster.name).path
        do {
            let answer: Value = try await client.json("GET", path + "/checklist", [("fresh", "\(isFresh)")])
            var decoding: Decoding = .ignoringUnknownFields
            return ProductionList(
                items: (answer["items"]?.array ?? []).compactMap { ChecklistItem.decode($0, &decoding) })
        } catch let error as APIError where error.isForbidden {
            return ProductionList(items: [])
        }
    }

    /// The brief form is one line, with the names of the open items.
    func lines(_ paint: Paint, isBrief: Bool) -> [String] {
        guard let width = items.map(\.name.count).max() else { return [] }
        let counts: [String] = ChecklistItem.State.allCases.compactMap { state in
            let names: [String] = items.filter { $0.state == state }.map(\.name)
            let listed: String = isBrief && state == .open ? " (\(names.joined(separator: ", ")))" : ""
            return names.isEmpty
                ? nil : "\(names.count) \(state == .manual ? "for you to check" : Self.word(state))\(listed)"
        }
        let title: String = "Checklist for production: \(counts.joined(separator: ", "))"
        guard !isBrief else { return ["  \(title)"] }
        func gap(_ count: Int) -> String { String(repeating: " ", count: count) }
        var lines: [String] = ["", paint(.bold, title)]
        for item in items {
            let word: String = Self.word(item.state)
            let state: String = paint(item.state == .done ? .green : item.state == .open ? .yellow : .magenta, word)
            lines.append(
                "  \(state)\(gap(9 - word.count))\(item.name)\(gap(width + 2 - item.name.count))\(item.message)")
            if !item.remedy.isEmpty { lines.append(gap(width + 13) + item.remedy) }
        }
        return lines
    }

    private static func word(_ state: ChecklistItem.State) -> String {
        state == .manual ? "check" : state.rawValue.lowercased()
    }
}
