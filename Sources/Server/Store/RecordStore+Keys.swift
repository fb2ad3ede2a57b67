internal import Model
import System

/// Key management of a store that is not open.
extension RecordStore {
    public static func keyFile(_ options: StoreOptions) -> RecordKeyFile { options.keys }

    /// Removes the keys that no row of the store needs; the key that encrypts new records always stays.
    ///
    /// Older copies of the database may still need the removed keys. A dry run leaves the key file as it is.
    ///
    /// - Returns: the remaining keys and the removed keys.
    /// - Throws: `.locked` while a process has the store open, because it could use any of the keys; `.badKeys`.
    public static func pruneKeys(
        _ options: StoreOptions, isDryRun: Bool = false
    ) throws(StoreError) -> (left: [RecordKey], removed: [RecordKey]) {
        guard File.hasContent(options.path) else {
            throw .unavailable(path: options.path, reason: "the file does not exist")
        }
        let lock = try StoreLock(options)
        defer { withExtendedLifetime(lock) {} }
        guard let keys = try options.keys.keys() else {
            throw .badKeys(path: options.keys.path, reason: "the file does not exist")
        }
        let connection = try StoreFile(path: options.path).openForReading()
        let pass = SealingPass(
            connection: connection, path: options.path, kinds: options.kinds, keyFile: options.keys)
        let needed = try pass.keysInUse()
        let unused = Set(keys.dropFirst().map(\.id)).subtracting(needed)
        let left: [RecordKey] = isDryRun ? keys.filter { !unused.contains($0.id) } : try options.keys.remove(unused)
        return (left, keys.filter { !left.contains($0) })
    }
}
