package import Model

/// A part of a storage that looks newer than the backup of a state, but is not used.
package struct Omission: Sendable, Equatable {
    package enum Subject: Sendable, Equatable {
        /// A backup, by its name in the storage.
        case backup(String)
        /// The changes of consecutive segments.
        case changes(StorageContents.Segment)
        case incarnation(String)
    }

    package enum Reason: String, Sendable, CaseIterable {
        case withdrawn = "a mark has withdrawn the data, because its member held different data"
        case unreadableManifest = "the manifest cannot be read or trusted"
        case noManifest = "the manifest is missing, so the backup is not complete or has lost it"
        case unusableData = "the data cannot be used"
        case missingKey = "the key is missing"
        case inDoubt = "the data is in doubt"
        case afterGap = "the change log has a gap before these changes"
        case replacedHistory = "a manifest says that an older state has replaced this history"
        case damagedSegment = "the segment is damaged, or of another cluster"
        case newerIncarnation = "it has a newer backup; --incarnation selects it"
        case onlyLog = "only its change log is left, which may have newer changes"
        case abandoned = "it has a newer backup, but a person has abandoned it"
        case foreignOwner = "the writer is another cluster with the same ID"
        /// Its detail is the whole sentence.
        case setAside = "the data is not encrypted"
    }

    package let subject: Subject
    package let reason: Reason
    /// What the reason leaves open, such as an error; it may be empty.
    package var detail: String = ""

    /// The most subjects that a sentence names.
    private static let mostNamed: Int = 3

    /// One sentence for all backups with the same reason, and the same for changes.
    static func sentences(of omissions: [Omission]) -> [String] {
        var groups: [[Omission]] = []
        for omission in omissions {
            if let index = groups.firstIndex(where: { $0[0].sharesSentence(with: omission) }) {
                groups[index].append(omission)
            } else {
                groups.append([omission])
            }
        }
        return groups.map(sentence(of:))
    }

    private func sharesSentence(with other: Omission) -> Bool {
        switch (subject, other.subject) {
        case (.backup, .backup), (.changes, .changes): reason == other.reason
        default: false
        }
    }

    private static func sentence(of group: [Omission]) -> String {
        let last: Omission = group[group.count - 1]
        guard last.reason != .setAside else {
            return last.detail
                + (group.count > 1 ? "; the same holds for \((group.count - 1).counted("earlier one"))" : "")
        }
        let more: String = group.count > mostNamed ? " (and \(group.count - mostNamed) before)" : ""
        let names: String = group.suffix(mostNamed).map(\.name).joined(separator: ", ") + more
        let head: String =
            switch last.subject {
            case .backup: group.count == 1 ? "the backup \(names) is" : "the backups \(names) are"
            case .changes where last.reason == .damagedSegment: "one stored form of \(names) is"
            case .changes: "the changes of \(names) are"
            case .incarnation: "the incarnation \(names) is"
            }
        // A storage can put any text into an error.
        let detail: String = last.detail.isEmpty ? "" : " (\(last.detail.prefix(300).inert))"
        return "\(head) not used: \(last.reason.rawValue)\(detail)"
    }

    private var name: String {
        switch subject {
        case .backup(let name), .incarnation(let name): name
        case .changes(let run): run.text
        }
    }
}
