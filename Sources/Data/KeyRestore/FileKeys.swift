package import Etcd
package import Model

/// The keys that a client has read from a file on its machine, as a request carries them.
package struct FileKeys: Structure {
    /// A key with the value of its last write.
    package struct Entry: Structure {
        var key: EtcdKey = EtcdKey()
        var value: EtcdKey = EtcdKey()
        var revision: Int64 = 0
        /// Text, because the numbers of a document have at most 60 bits.
        var lease: String = "0"

        package init() {}

        init(_ stored: KeyValue) {
            (key, value) = (EtcdKey(stored.key), EtcdKey(stored.value))
            (revision, lease) = (stored.modRevision, LeaseID(signed: stored.lease).text)
        }

        package static let fields: [Field<Entry>] = [
            Field("key", \.key, "The key, in base64url."),
            Field("value", \.value, "The value, in base64url."),
            Field("revision", \.revision, "The revision of the last write."),
            Field("lease", \.lease, "The ID of its lease in hexadecimal; 0 for none."),
        ]

        /// The ID of the lease; nil if the text is none.
        var leaseID: Int64? { LeaseID(text: lease)?.signed }

        package var stored: KeyValue {
            KeyValue(key: key.bytes, value: value.bytes, modRevision: revision, lease: leaseID ?? 0)
        }
    }

    /// The largest size of all keys and values, in bytes; in base64 they fit into the 3 MiB of one request.
    package static let mostBytes: Int = 2 << 20

    package var name: String = ""
    package var revision: Int64 = 0
    package var afterRevision: Int64?
    package var entries: [Entry] = []
    package var parents: [Entry] = []
    package var deleted: [EtcdKey] = []

    package init() {}

    package static let fields: [Field<FileKeys>] = [
        Field("name", \.name, "The path of the file, for events and the audit log."),
        Field("revision", \.revision, "The last revision in the file.", required: true, .range(1...Int64.max)),
        Field("afterRevision", \.afterRevision, "Only keys whose last write is after this revision are selected."),
        Field("entries", \.entries, "The selected keys."),
        Field("parents", \.parents, "The Namespaces and definitions that are restored too if they are missing."),
        Field("deleted", \.deleted, "The keys that were deleted after afterRevision, in base64url. None is deleted."),
    ]

    /// The bytes that a key takes of ``mostBytes``, with its other fields in JSON.
    static func size(key: Int, value: Int = 0) -> Int { key + value + 64 }

    /// The state of the file, as a plan names it.
    package var source: PastSource {
        var source: PastSource = PastSource()
        source.revision = revision
        return source
    }

    /// The file for events and the audit log.
    package var title: String { "file \(EtcdKey(Array(name.utf8.prefix(200))))" }

    /// The note about the ``deleted`` keys that exist in the cluster; empty if there are none.
    package func notes(existing: Set<[UInt8]>) -> [String] {
        let names: [String] = deleted.filter { existing.contains($0.bytes) }.map(\.description)
        let rest: String = names.count > 100 ? " and \(names.count - 100) more" : ""
        var plan: KeyWritePlan = KeyWritePlan()
        plan.note(
            names.count, "Keys that were deleted in the file and exist in the cluster",
            "they stay, because this command deletes no key: \(names.prefix(100).joined(separator: ", "))\(rest)")
        return plan.notes
    }

    /// Why these keys do not fit the request; nil if they do.
    ///
    /// The audit log has only the selection, so no other key may be written.
    func problem(in request: KeyRestoreRequest) -> String? {
        let all: [EtcdKey] = (entries + parents).map(\.key)
        if all.contains(where: \.bytes.isEmpty) || deleted.contains(where: \.bytes.isEmpty) {
            return "file: a key is empty"
        }
        if (entries + parents).contains(where: { $0.leaseID == nil }) { return "file: a lease is not hexadecimal" }
        if Set(all).count < all.count { return "file: a key occurs twice" }
        let selection: FileSelection = FileSelection(request, after: afterRevision)
        return entries.first { !selection.selects($0.key.bytes, at: $0.revision) }
            .map { "file.entries: the key \"\($0.key)\" is not selected" }
    }
}
