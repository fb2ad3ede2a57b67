import Etcd
import Model
import Store

/// The keys of a shared store in etcd, all below one prefix.
///
/// | key | value |
/// |---|---|
/// | `identity` | the number of the log and the name of its key |
/// | `moving` | the number of a move of records into this log that is not complete |
/// | `log/head` | the format and the newest revision of the store (`LogHead`); each commit requires its former value |
/// | `log/commit` | the newest commit: its own number, its base, and the deleted records |
/// | `log/records/GROUP/KIND/NAMESPACE/NAME` | the revision of the record, a line break, and its document |
/// | `common/NAME` | a text that is the same for all controllers |
/// | `leader` | the leading controller; commits require the revision of its creation |
/// | `term` | the term in which machines take orders |
/// | `controllers/NAME` | a running controller |
/// | `states/NAME` | the state of a controller, which stays when it stops |
struct LogKeys: Sendable {
    let prefix: String

    /// Keys below this prefix; it gets a slash at its end.
    init(prefix: String) {
        self.prefix = prefix.hasSuffix("/") ? prefix : prefix + "/"
    }

    var identity: [UInt8] { key("identity") }
    var moving: [UInt8] { key("moving") }
    var head: [UInt8] { key("log/head") }
    var commit: [UInt8] { key("log/commit") }
    var log: KeyRange { .prefix(key("log/")) }
    var records: KeyRange { .prefix(key("log/records/")) }
    var leader: [UInt8] { key("leader") }
    func common(_ name: String) -> [UInt8] { key("common/\(name)") }
    var term: [UInt8] { key("term") }
    var controllers: KeyRange { .prefix(key("controllers/")) }
    var states: KeyRange { .prefix(key("states/")) }

    func state(of name: String) -> [UInt8] { key("states/\(name)") }
    func controller(named name: String) -> [UInt8] { key("controllers/\(name)") }

    func record(_ change: LoggedChange) -> [UInt8] {
        let kind = change.kind.contains("/") ? change.kind : "core/\(change.kind)"
        return key("log/records/\(kind)/\(change.namespace)/\(change.name)")
    }

    private func key(_ name: String) -> [UInt8] { Array((prefix + name).utf8) }

    // MARK: Values

    static func value(of change: LoggedChange, _ document: [UInt8]) -> [UInt8] {
        Array("\(change.revision)\n".utf8) + document
    }

    /// Reads a record; nil for a key that is not one of a record.
    func record(_ pair: KeyValue) -> LoggedChange? {
        let start = records.start.count
        guard records.contains(pair.key), let line = pair.value.firstIndex(of: UInt8(ascii: "\n")),
            let revision = Int64(String(decoding: pair.value[..<line], as: UTF8.self))
        else { return nil }
        let parts = String(decoding: pair.key[start...], as: UTF8.self)
            .split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 4 else { return nil }
        return LoggedChange(
            kind: parts[0] == "core" ? parts[1] : "\(parts[0])/\(parts[1])", namespace: parts[2], name: parts[3],
            revision: revision, document: Array(pair.value[(line + 1)...]))
    }
}

/// The value of the key `log/commit`.
struct CommitNote {
    /// A random number, by which a controller recognises its own commit.
    let number: Int64
    let base: Int64
    let deletions: [LoggedChange]

    init(_ commit: LoggedCommit) {
        number = .random(in: 1 ... .max)
        base = commit.base
        deletions = commit.changes.filter { $0.document == nil }
    }

    init?(_ bytes: [UInt8]) {
        guard let value = try? Value(json: bytes), let number = value["number"]?.integer,
            let base = value["base"]?.integer
        else { return nil }
        self.number = number
        self.base = base
        deletions = (value["deleted"]?.array ?? []).compactMap { entry in
            guard let kind = entry["kind"]?.string, let name = entry["name"]?.string,
                let revision = entry["revision"]?.integer
            else { return nil }
            return LoggedChange(
                kind: kind, namespace: entry["namespace"]?.string ?? "", name: name, revision: revision, document: nil)
        }
    }

    var value: [UInt8] {
        let deleted = deletions.map { change -> Value in
            [
                "kind": .string(change.kind), "namespace": .string(change.namespace), "name": .string(change.name),
                "revision": .integer(change.revision),
            ]
        }
        return (["number": .integer(number), "base": .integer(base), "deleted": .array(deleted)] as Value).jsonBytes
    }
}
