import Model
import Transport

/// The fields that a write changes, with the values that the history may keep.
///
/// Readers of the history need only the right to get the record, and the history outlives it. So it keeps no value of a
/// Secret, no credential in a flag or a URL, and no value of another program's annotation, which may be a copy of the
/// record.
struct FieldDifference {
    private(set) var fields: [RecordedChange.ChangedField] = []
    private let kind: Kind

    /// The longest value in characters.
    private static let longestValue: Int = 200

    /// Compares two states of a record; nil stands for none.
    ///
    /// A creation and a deletion have no fields, except for the keys of a Secret.
    init(from old: Value?, to new: Value?, of kind: Kind) {
        self.kind = kind
        if kind.isConfidential {
            fields = Self.changedNames(old?["data"], new?["data"]).map { secret("data.\($0)") }
        }
        guard var old, var new else { return }
        // A record of an earlier version lacks newer defaults, which its next write adds.
        if old["spec"] != new["spec"], let registered = RegisteredKind.all.first(where: { $0.kind == kind }),
            let before = try? registered.normalised(old), let after = try? registered.normalised(new)
        {
            old["spec"] = before["spec"]
            new["spec"] = after["spec"]
        }
        for name in kind.isConfidential ? ["type", "immutable"] : ["spec"] {
            compare(old[name], new[name], named: name, at: name)
        }
        for name in ["labels", "finalizers"] {
            compare(old["metadata"]?[name], new["metadata"]?[name], named: name, at: "metadata.\(name)")
        }
        compareAnnotations(old[path: "metadata", "annotations"], new[path: "metadata", "annotations"])
    }

    /// The names of the members in which two objects differ, in order.
    static func changedNames(_ old: Value?, _ new: Value?) -> [String] {
        func table(_ object: Value?) -> [String: Value] {
            Dictionary(zip(object?.members?.keys ?? [], object?.members?.values ?? [])) { first, _ in first }
        }
        let before: [String: Value] = table(old)
        let after: [String: Value] = table(new)
        return Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }.sorted()
    }

    /// A text without the credentials and the queries of its URLs.
    static func withoutCredentials(_ text: String) -> String {
        Redaction.text(text).split(separator: " ", omittingEmptySubsequences: false).map { word in
            guard word.contains("://"), let query = word.firstIndex(of: "?") else { return String(word) }
            return word[...query] + Redaction.mark
        }.joined(separator: " ")
    }

    private func secret(_ path: String) -> RecordedChange.ChangedField {
        RecordedChange.ChangedField(path, from: nil, to: nil)
    }

    private mutating func compareAnnotations(_ old: Value?, _ new: Value?) {
        for key in Self.changedNames(old, new) where AnnotationRequest.isField(key, isSet: new?[key] != .none) {
            let path: String = "metadata.annotations.\(key)"
            let isOwn: Bool = key.hasPrefix("\(Kind.lodestoneGroup)/") || key.hasPrefix(Namespace.quotaPrefix)
            if kind.isConfidential ? key == Secret.deletionProtection : isOwn {
                compare(old?[key], new?[key], named: key, at: path)
            } else {
                fields.append(secret(path))
            }
        }
    }

    private mutating func compare(_ old: Value?, _ new: Value?, named name: String, at path: String) {
        guard old != new else { return }
        let sides: [Value] = [old, new].compactMap(\.self)
        let count: Int = fields.count
        if sides.allSatisfy({ $0.members != nil }) {
            for key in Self.changedNames(old, new) { compare(old?[key], new?[key], named: key, at: "\(path).\(key)") }
        } else if sides.allSatisfy({ $0.array?.allSatisfy { $0.members != nil } ?? false }) {
            let before: Value = Self.byIdentity(old?.array ?? [])
            let after: Value = Self.byIdentity(new?.array ?? [])
            for key in Self.changedNames(before, after) {
                compare(before[key], after[key], named: name, at: "\(path)[\(key)]")
            }
        }
        guard fields.count == count else { return }
        let from: String? = old.map { shown($0, named: name, at: path) }
        let to: String? = new.map { shown($0, named: name, at: path) }
        fields.append(from == to ? secret(path) : RecordedChange.ChangedField(path, from: from, to: to))
    }

    /// The elements of a list by their names, or else by their positions.
    private static func byIdentity(_ elements: [Value]) -> Value {
        let names: [String] = elements.compactMap { $0["name"]?.string }
        let keys: [String] = Set(names).count == elements.count ? names : elements.indices.map { String($0) }
        var members: Value.Members = Value.Members()
        for (key, element) in zip(keys, elements) { members.append(key, element) }
        return .object(members)
    }

    private func shown(_ value: Value, named name: String, at path: String) -> String {
        if kind == AccessToken.kind, path == "spec.digest" { return Redaction.mark }
        var field: Value = [:]
        field[name] = value
        let visible: Value = Redaction.document(field)[name] ?? .null
        var text: String = visible.string ?? visible.json
        if kind == EtcdNotifier.kind, path == "spec.webhook.url" {
            let (server, target): (String, Substring) = Endpoint.split(text)
            if target.count > 1 { text = "\(server)/\(Redaction.mark)" }
        }
        text = Self.withoutCredentials(text)
        return text.count > Self.longestValue ? "\(text.prefix(Self.longestValue))..." : text
    }
}
