import Model

/// What the field managers of a record say about earlier runs of `lodestone apply`.
///
/// A plain apply owns the labels and annotations of its manifest, until another client changes them. Each apply also
/// leaves a note below ``ObjectMeta/applyNote``: the names of the manifest's fields, and the folder if it prunes.
struct AppliedFields: Sendable {
    /// The records that are applied together with `--prune`.
    struct Folder: Sendable, Hashable {
        let selector: String
        /// Separates folders that have the same selector.
        let id: String
    }

    static let manager: FieldManager = FieldManager(ObjectMeta.applyManager, .update)
    /// The default manager of a server-side apply; other commands write under this name, as plain apply of 1.3 did.
    static let program: String = "lodestone"
    /// The parts of the metadata that a manifest sets.
    static let parts: [String] = ["labels", "annotations"]
    private static let noteStep: FieldStep = .member(ObjectMeta.applyNote)

    private(set) var owners: ManagedFields

    init(of record: Value?) { owners = Ownership.owners(of: record) }

    init(_ owners: ManagedFields) { self.owners = owners }

    private func fields(of manager: FieldManager) -> FieldSet { owners.entries[manager]?.fields ?? FieldSet() }

    private var note: FieldSet { fields(of: Self.manager)[Self.noteStep] }

    /// Whether an apply has left its note; one of release 1.3 has not.
    var isNoted: Bool { !note.isEmpty }

    var folder: Folder? {
        guard let names = note[.member("folder")].paths.first?.compactMap(\.memberName), names.count == 2 else {
            return nil
        }
        return Folder(selector: names[0], id: names[1])
    }

    /// Whether the last applied manifest names the field with these names from the root of the record.
    func hasNamed(_ names: [String]) -> Bool { !named(names).isEmpty }

    /// Whether it names a field inside that one.
    func hasNamed(inside names: [String]) -> Bool { named(names).paths.contains { !$0.isEmpty } }

    private func named(_ names: [String]) -> FieldSet { names.reduce(note) { $0[.member($1)] } }

    /// Whether both have the same owners, whenever they wrote.
    func hasOwners(of other: AppliedFields) -> Bool {
        owners.entries.mapValues(\.fields) == other.owners.entries.mapValues(\.fields)
    }

    // MARK: Labels and annotations

    private static func keys(in part: String, of fields: FieldSet) -> Set<String> {
        Set(fields[.member("metadata")][.member(part)].paths.compactMap { $0.first?.memberName })
    }

    /// Whether commands and the controller use a key for themselves.
    private static func isReserved(_ key: String) -> Bool {
        key.hasPrefix("lodestone.dev/") && key != EtcdRollout.importanceLabel
    }

    /// The labels or annotations that applies with this manager have set, and no other client has changed since.
    func keys(in part: String, appliedBy name: String) -> Set<String> {
        let serverSide: Set<String> = Self.keys(in: part, of: fields(of: FieldManager(name, .apply)))
        guard name == Self.program else { return serverSide }
        guard !isNoted else { return serverSide.union(Self.keys(in: part, of: fields(of: Self.manager))) }
        let former: Set<String> = Self.keys(in: part, of: fields(of: FieldManager(name, .update)))
        return serverSide.union(former.filter { !Self.isReserved($0) })
    }

    /// The labels or annotations that a plain apply removes if its manifest lacks them.
    func removableKeys(in part: String) -> Set<String> {
        owners.entries.reduce(keys(in: part, appliedBy: Self.program)) { keys, entry in
            guard entry.key.operation == .apply, entry.key.name != Self.program else { return keys }
            return keys.subtracting(Self.keys(in: part, of: entry.value.fields))
        }
    }

    /// Makes plain apply an owner of the labels and annotations of a manifest, also of those that were there before.
    ///
    /// A manifest that was copied from the record has the keys of the controller too. They stay without an owner.
    mutating func claimKeys(of manifest: Value, in record: Value, _ rules: Ownership) {
        var own: FieldSet = fields(of: Self.manager)
        let others: FieldSet = owners.fields(exceptOf: Self.manager)
        for part in Self.parts {
            let owned: Set<String> = Self.keys(in: part, of: others)
            let present: Set<String> = Set(record[path: "metadata", part]?.members?.keys ?? [])
            var claimed: FieldSet = own[.member("metadata")][.member(part)]
            for key in manifest[path: "metadata", part]?.members?.keys ?? []
            where present.contains(key) && (!Self.isReserved(key) || owned.contains(key)) {
                claimed[.member(key)] = FieldSet(isOwned: true)
            }
            own[.member("metadata")][.member(part)] = claimed
        }
        set(own, of: Self.manager, rules)
    }

    // MARK: The note

    /// Notes the spec fields, labels and annotations of a manifest, and its folder; without a folder, the noted one stays.
    mutating func note(_ manifest: Value, in folder: Folder?, _ rules: Ownership) {
        var new: FieldSet = FieldSet(isOwned: true)
        var named: Value = ["metadata": [:]]
        named["spec"] = manifest["spec"]
        for part in Self.parts { named["metadata"]?[part] = manifest[path: "metadata", part] }
        new = new.union(rules.shape.fields(of: named))
        if let folder = folder ?? self.folder {
            new[.member("folder")][.member(folder.selector)][.member(folder.id)] = FieldSet(isOwned: true)
        }
        setNote(new, rules)
    }

    /// Restores the note after a client has sent owners of its own, because the note decides what is pruned.
    mutating func keepNote(of stored: AppliedFields, _ rules: Ownership) {
        if note != stored.note { setNote(stored.note, rules) }
    }

    private mutating func setNote(_ note: FieldSet, _ rules: Ownership) {
        var own: FieldSet = fields(of: Self.manager)
        own[Self.noteStep] = note
        set(own, of: Self.manager, rules)
    }

    // MARK: Server-side apply

    /// Gives a server-side apply the fields of earlier plain applies; otherwise it could never remove them.
    ///
    /// - Returns: The fields that the same manager has written in another way, which are no conflict.
    mutating func adopt(as name: String, _ rules: Ownership) -> FieldSet {
        let applier: FieldManager = FieldManager(name, .apply)
        let updater: FieldManager = FieldManager(name, .update)
        var adopted: FieldSet = fields(of: applier)
        if adopted.isEmpty, updater != Self.manager {
            adopted = fields(of: updater)
            set(FieldSet(), of: updater, rules)
        }
        if name == Self.program {
            var plain: FieldSet = fields(of: Self.manager)
            plain[Self.noteStep] = FieldSet()
            adopted = adopted.union(plain)
            set(fields(of: Self.manager).subtracting(plain), of: Self.manager, rules)
        }
        set(adopted, of: applier, rules)
        return fields(of: updater)
    }

    private mutating func set(_ fields: FieldSet, of manager: FieldManager, _ rules: Ownership) {
        owners.set(fields, of: manager, apiVersion: rules.apiVersion, at: rules.now, isNew: false)
    }
}
