internal import Crypto
import Glibc
public import Model
import System

/// The file with the keys of confidential records, beside the database or in any other place.
///
/// The first key encrypts new records; every key in the file decrypts. A change replaces the whole file in one step,
/// and a lock allows only one process at a time to change it.
public struct RecordKeyFile: Sendable {
    private static let heading = """
        # Keys for the confidential records of lodestone. The first key encrypts, all keys decrypt.
        # Without these keys the records are lost. Keep a copy of this file, but not beside copies of the database.
        # "lodestone secrets-key" creates and removes keys.

        """
    /// The largest size of a key file in bytes; a larger file is rejected.
    private static let limit = 1 << 20

    public let path: String

    /// Reads the keys, the encrypting key first; nil if the file does not exist.
    ///
    /// - Throws: `.badKeys` for a file that other users can access, or that contains anything but keys.
    public func keys() throws(StoreError) -> [RecordKey]? {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            guard errno == ENOENT else { throw failure() }
            return nil
        }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw failure() }
        guard status.st_mode & S_IFMT == S_IFREG else { throw bad("it is not a regular file") }
        guard status.st_mode & 0o077 == 0 else {
            throw bad(
                "other users can access it, so they may know its keys; run \"chmod 600 \(shell: path)\", "
                    + "then replace the keys with \"lodestone secrets-key rotate\"")
        }
        guard status.st_size <= Self.limit else { throw bad("it is larger than 1 MiB") }
        let bytes = try access(try File.read(descriptor, path, upTo: Self.limit))
        return try parse(String(decoding: bytes, as: UTF8.self))
    }

    /// Adds a new key as the first one; the old keys stay, so that existing records can still be decrypted.
    ///
    /// - Returns: the keys after the change.
    /// - Throws: `.badKeys`, also when the file does not exist: the store creates the first key.
    public func rotate(at now: Timestamp) throws(StoreError) -> [RecordKey] {
        try change { (keys) throws(StoreError) in
            guard let keys else { throw bad("it does not exist; the controller creates it at its first start") }
            guard let key = RecordKey.fresh(at: now) else { return keys }
            return [key] + keys
        }
    }

    /// Reads the keys; if the file does not exist, it is created with one new key.
    func keysOrFresh(at now: Timestamp) throws(StoreError) -> [RecordKey] {
        if let keys = try keys() { return keys }
        try StoreFile.makeDirectory(directory, for: path)
        return try change { (keys) throws(StoreError) in
            if let keys { return keys }
            return RecordKey.fresh(at: now).map { [$0] } ?? []
        }
    }

    /// Removes the keys with these names, but never the encrypting key.
    func remove(_ ids: Set<String>) throws(StoreError) -> [RecordKey] {
        try change { (keys) throws(StoreError) in
            guard let keys else { throw bad("it does not exist") }
            return Array(keys.prefix(1)) + keys.dropFirst().filter { !ids.contains($0.id) }
        }
    }

    // MARK: Reading and writing

    private func parse(_ text: String) throws(StoreError) -> [RecordKey] {
        var keys: [RecordKey] = []
        for (number, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            let words = line.split(separator: " ").map(String.init)
            if words.isEmpty || line.hasPrefix("#") { continue }
            // A message never shows the line, because a part of it is the key.
            guard words.count == 4, words[0] == "key", let created = Timestamp(words[2]),
                let bytes = Hex.decode(words[3]), let key = RecordKey(bytes: bytes, created: created)
            else {
                throw bad("line \(number + 1) is not a key; restore a good copy of the file")
            }
            guard key.id == words[1] else {
                throw bad(
                    "the key in line \(number + 1) does not match its name \(words[1]); "
                        + "restore a good copy of the file")
            }
            keys.append(key)
        }
        guard !keys.isEmpty else { throw bad("it contains no key; restore a good copy of the file") }
        return keys
    }

    /// Replaces the keys by the result of `body`, while a lock keeps other processes from changing them.
    private func change(
        _ body: ([RecordKey]?) throws(StoreError) -> [RecordKey]
    ) throws(StoreError) -> [RecordKey] {
        let lock = try access(try FileLock(directory, flags: O_RDONLY | O_DIRECTORY, waiting: true))
        defer { withExtendedLifetime(lock) {} }
        let old = try keys()
        let new = try body(old)
        guard new != old else { return new }
        try write(new)
        try access(try File.sync(lock.descriptor, directory))
        return new
    }

    private func write(_ keys: [RecordKey]) throws(StoreError) {
        let lines = keys.map { "key \($0.id) \($0.created) \(Hex.encode($0.bytes))\n" }
        let draft = path + ".new"
        // An existing draft was left by a crash.
        unlink(draft)
        let bytes = Array((Self.heading + lines.joined()).utf8)
        try access(try File.write(bytes, through: draft, to: path, flags: O_EXCL | O_NOFOLLOW))
    }

    private var directory: String { File.parent(path) }

    private func access<Result>(_ call: @autoclosure () throws(SystemError) -> Result) throws(StoreError) -> Result {
        do { return try call() } catch { throw failure(error.code) }
    }

    private func bad(_ reason: String) -> StoreError { .badKeys(path: path, reason: reason) }

    private func failure(_ code: Int32 = errno) -> StoreError {
        code == ENOSPC ? .full(path: path) : bad(SystemError.text(code))
    }
}
