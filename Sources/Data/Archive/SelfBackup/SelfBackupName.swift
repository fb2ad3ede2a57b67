package import Model

/// The name of a backup of the controller, such as `20261229T060000Z-g0-r1234-9f86d081884c`.
package struct SelfBackupName: Retainable, Comparable {
    package let finishTime: Timestamp
    /// How often the controller had been restored; see ``ControllerSignals``.
    package let generation: Int64
    /// The revision of the records.
    package let heldRevision: Int64
    /// ``ControllerSignals/installation`` of the controller.
    package let installation: String

    package init(time: Timestamp, generation: Int64, revision: Int64, installation: String) {
        (finishTime, self.generation, heldRevision) = (time.wholeSeconds, generation, revision)
        self.installation = installation
    }

    /// Reads a name; nil for any other text.
    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "-")
        guard parts.count == 4, parts[0].count == 16 else { return nil }
        var stamp: [Character] = Array(parts[0])
        for index in [13, 11, 6, 4] { stamp.insert(index > 8 ? ":" : "-", at: index) }
        guard let time = Timestamp(String(stamp)), let generation = Int64(parts[1].dropFirst()),
            let revision = Int64(parts[2].dropFirst())
        else { return nil }
        self.init(time: time, generation: generation, revision: revision, installation: String(parts[3]))
        guard name == text else { return nil }
    }

    package var name: String {
        "\(finishTime.description.filter { !"-:".contains($0) })-g\(generation)-r\(heldRevision)-\(installation)"
    }

    package var isInDoubt: Bool { false }

    /// The backup with a name, or without one the newest.
    ///
    /// - Throws: with the code `notFound`, also if the backups are those of several installations and none is named.
    package static func choose(
        _ wanted: String?, among names: [SelfBackupName], in location: String
    ) throws(ArchiveError) -> SelfBackupName {
        let newest: [SelfBackupName] = Dictionary(grouping: names, by: \.installation).values.compactMap { $0.max() }
        guard let first = newest.first else {
            throw ArchiveError(
                .notFound, location, "it contains no backup of a controller",
                remedy: "use the location that the controller had in --self-backup")
        }
        if wanted == nil, newest.count == 1 { return first }
        if let named = names.first(where: { [$0.name, $0.name + SelfBackupArchive.suffix].contains(wanted) }) {
            return named
        }
        let choices: [String] = (wanted == nil ? newest : names).sorted(by: >).prefix(50).map(\.name)
        throw ArchiveError(
            .notFound, location, wanted.map { "it has no backup \"\($0)\"" } ?? "it has backups of several controllers",
            remedy: "give --backup one of \(choices.joined(separator: ", "))")
    }

    /// A late backup of a replaced controller is older than all backups of its successor.
    package static func < (left: SelfBackupName, right: SelfBackupName) -> Bool {
        left.generation == right.generation ? left.isOlder(than: right) : left.generation < right.generation
    }
}
