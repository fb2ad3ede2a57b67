/// The entries of a board by their record, so that the jobs of one record are found without reading all others.
struct JobTable<Entry> {
    /// A record has only a few jobs.
    private var byRecord: [String: [(job: String, entry: Entry)]] = [:]

    subscript(key: JobKey) -> Entry? {
        get { byRecord[key.uid]?.first { $0.job == key.job }?.entry }
        set {
            var own: [(job: String, entry: Entry)] = byRecord[key.uid]?.filter { $0.job != key.job } ?? []
            if let newValue { own.append((key.job, newValue)) }
            byRecord[key.uid] = own.isEmpty ? nil : own
        }
    }

    func keys(of uid: String) -> [JobKey] { byRecord[uid]?.map { JobKey(uid: uid, job: $0.job) } ?? [] }

    var count: Int { byRecord.values.reduce(0) { $0 + $1.count } }

    mutating func keep(where isKept: (Entry) -> Bool) {
        byRecord = byRecord.mapValues { own in own.filter { isKept($0.entry) } }.filter { !$0.value.isEmpty }
    }
}

/// The name of a job, with the `uid` of its record.
struct JobKey: Hashable {
    let uid: String
    let job: String
}
