import Manifests
import Model
import Synchronization

/// Collects the protections that manifests omit and records keep, for one note about each field.
final class KeptFields: Sendable {
    /// How many records a note names.
    private static let mostNamed: Int = 3

    private let names: Mutex<[ResolvedRecord.KeptField: Set<String>]> = Mutex([:])

    func add(_ fields: [ResolvedRecord.KeptField], of manifest: Manifest) {
        let name: String = manifest.namespace == "default" ? manifest.name : "\(manifest.namespace)/\(manifest.name)"
        names.withLock { all in for field in fields { all[field, default: []].insert(name) } }
    }

    func show(in session: Session) throws {
        for (field, records) in names.withLock(\.self).sorted(by: { "\($0.key.path)" < "\($1.key.path)" }) {
            let named: String = records.sorted().prefix(Self.mostNamed).joined(separator: ", ")
            let more: String = records.count > Self.mostNamed ? " and \(records.count - Self.mostNamed) more" : ""
            try session.console.note(field.notice("\(named)\(more) \(records.count == 1 ? "keeps" : "keep")"))
        }
    }
}
