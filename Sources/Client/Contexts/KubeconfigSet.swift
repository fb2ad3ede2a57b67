import Model
import Pods
import System

/// The kubeconfigs of one place.
struct KubeconfigSet: Sendable {
    typealias Entry = KubeconfigEntries<KubeconfigFile>.Entry

    let place: KubeconfigPlace
    /// The existing files of the place.
    private(set) var files: [KubeconfigFile] = []
    private(set) var entries: KubeconfigEntries<KubeconfigFile> = KubeconfigEntries()

    /// Reads the files of a place; nil if none exists.
    ///
    /// - Throws: `CommandFailure` for an invalid file, and for a missing file that the user named.
    init?(_ place: KubeconfigPlace, in session: Session) throws {
        self.place = place
        for name in place.files {
            let file = KubeconfigFile(path: session.path(name), shownAs: name)
            guard place.kind == .named || File.exists(file.path) else { continue }
            guard let root = try file.read() else {
                guard place.kind == .shared else { throw file.failure("is empty") }
                continue
            }
            files.append(file)
            entries.add(root, of: file)
        }
        if files.isEmpty { return nil }
    }

    /// The content of all places, in the order of their priority.
    static func all(named file: String?, in session: Session) throws -> [KubeconfigSet] {
        try KubeconfigPlace.candidates(named: file, in: session).compactMap { try KubeconfigSet($0, in: session) }
    }

    /// The content of the place that commands use: the first place, or the first one with the requested context.
    ///
    /// - Throws: `APIError.unreachable` if there is no such place.
    static func find(named file: String?, context: String?, in session: Session) throws -> KubeconfigSet {
        guard let context else {
            for place in KubeconfigPlace.candidates(named: file, in: session) {
                // A kubeconfig of kubectl without a current context is ignored.
                if let set = try KubeconfigSet(place, in: session), set.entries.current != nil || place.kind != .shared
                {
                    return set
                }
            }
            throw KubeconfigPlace.nothing(in: session)
        }
        let sets = try all(named: file, in: session)
        if let set = sets.first(where: { $0.entries.entry(.contexts, context) != nil }) { return set }
        guard let first = sets.first else { throw KubeconfigPlace.nothing(in: session) }
        if file != nil { throw first.files[0].failure("has no context \"\(context)\"") }
        let known = sets.flatMap(\.entries.contexts).map(\.name)
        throw APIError.unreachable(
            "no kubeconfig has a context \"\(context)\""
                + (known.isEmpty ? "" : "; known contexts: \(known.joined(separator: ", "))"))
    }
}
