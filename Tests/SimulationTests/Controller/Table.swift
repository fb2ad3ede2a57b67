import Model

/// The stored records of one kind, by name.
final class Table<Record: Resource> {
    /// Gets a record before and after a change; nil stands for none.
    typealias Watcher = (_ old: Record?, _ new: Record?) -> Void

    /// In the order of their creation.
    private(set) var all: [Record] = []
    /// The last state of each record that is gone.
    private(set) var deleted: [Record] = []
    private var places: [String: Int] = [:]
    private var watchers: [Watcher] = []
    private let life: Life
    private let haveSameSpec: (Record, Record) -> Bool

    init(in life: Life, haveSameSpec: @escaping (Record, Record) -> Bool) {
        (self.life, self.haveSameSpec) = (life, haveSameSpec)
    }

    convenience init(in life: Life) where Record: SpecifiedResource {
        self.init(in: life) { $0.spec == $1.spec }
    }

    subscript(name: String) -> Record? { places[name].map { all[$0] } }

    func watch(_ watcher: @escaping Watcher) { watchers.append(watcher) }

    /// Returns the stored record; nil if another one has the name.
    @discardableResult
    func create(_ wanted: Record) -> Record? {
        guard places[wanted.metadata.name] == nil else { return nil }
        var record = wanted
        record.metadata.namespace = Record.kind.isNamespaced ? "default" : ""
        // Some names contain the first eight characters.
        record.metadata.uid = "\(10_000_000 + life.serialNumber())-uid"
        record.metadata.generation = 1
        record.metadata.creationTimestamp = life.now.wholeSeconds
        record.applyDefaults()
        replace(record)
        return record
    }

    /// Changes a record if it exists; a deleted one goes with its last finalizer.
    func edit(_ name: String, _ change: (inout Record) -> Void) {
        guard let old = self[name] else { return }
        var record = old
        change(&record)
        guard record != old else { return }
        if !haveSameSpec(record, old) {
            record.applyDefaults()
            record.metadata.generation = (old.metadata.generation ?? 0) + 1
        }
        guard record.metadata.deletionTimestamp != nil, record.metadata.finalizers.isEmpty else {
            return replace(record)
        }
        deleted.append(record)
        remove(name)
    }

    func delete(_ name: String) {
        edit(name) { $0.metadata.deletionTimestamp = $0.metadata.deletionTimestamp ?? life.now }
    }

    /// Stores a record as it is, as a restore of the records does.
    func replace(_ record: Record) {
        let name = record.metadata.name
        let old = self[name]
        if let place = places[name] {
            all[place] = record
        } else {
            places[name] = all.count
            all.append(record)
        }
        for watcher in watchers { watcher(old, record) }
    }

    /// Shows newer times and figures to readers, like `RecordStore.refresh`; no watcher hears of it.
    func refresh(_ record: Record) {
        if let place = places[record.metadata.name] { all[place] = record }
    }

    /// Drops a record whatever its finalizers say.
    func remove(_ name: String) {
        guard let place = places.removeValue(forKey: name) else { return }
        let old = all.remove(at: place)
        for index in place..<all.count { places[all[index].metadata.name] = index }
        for watcher in watchers { watcher(old, nil) }
    }
}
