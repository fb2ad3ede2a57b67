/// The files that systemd copies for a service at its start, and removes at its stop.
struct UnitCredentials: Sendable {
    /// The directory of the copies.
    let directory: String
    /// The sources of `LoadCredential=` by name: files, directories, or names in a store.
    let sources: [String: String]

    private static let stores: [String] = ["/etc/credstore", "/run/credstore", "/usr/lib/credstore"]

    func contains(_ path: String) -> Bool { path.hasPrefix("\(directory)/") }

    /// The file of which a path is the copy; nil for another path, and for a credential that has no plain file.
    func source(of path: String, in files: NodeFiles) -> String? {
        guard contains(path) else { return nil }
        let name: String = String(path.dropFirst(directory.count + 1))
        if let source = sources[name] {
            return source.hasPrefix("/")
                ? source : Self.stores.map { "\($0)/\(source)" }.first { files.exists(files.path($0)) }
        }
        // Each file of a directory becomes NAME_FILE.
        return sources.filter { name.hasPrefix("\($0.key)_") && $0.value.hasPrefix("/") }
            .map { "\($0.value)/\(name.dropFirst($0.key.count + 1))" }.sorted().first { files.exists(files.path($0)) }
    }
}
