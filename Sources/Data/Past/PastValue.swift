import Archive
import Etcd
import Model

/// Reads one key of a state: from the log if the key changed after the backup, else from the backup.
struct PastValue {
    let session: PastSession
    /// How long a history is searched.
    let patience: Duration

    /// A key with its value, and with its history if the query asks for it.
    func value(_ query: KeyQuery, at point: PastPoint) async throws -> StoredKey {
        let key = query.prefix
        var without: Set<LogSegmentName> = []
        var finder = StateFinder(session: session)
        finder.opensBackup = session.memory.value?.write.key != key
        finder.search.selection = .key(key, keepsValues: false)
        finder.search.observe = { segment in
            if segment.entries.allSatisfy({ $0.change.events.isEmpty }) { without.insert(segment.name) }
        }
        let state = try await finder.state(at: point)
        var answer = StoredKey()
        let write = try await write(of: key, in: state, skipping: without)
        answer.revision = state.revision
        answer.source = session.source(of: state)
        var history = PastHistory(of: key, limit: query.limit, in: session, patience: patience)
        if let write {
            (answer.entry, answer.value) = (KeyEntry(write), write.value)
            guard query.limit > 0 else { return answer }
            answer.history = [KeyVersion(version: write.version, modRevision: write.modRevision)]
        } else if !query.findsDeleted {
            throw KeyReadingError(
                .notFound,
                "the key \(EtcdKey(key)) does not exist at revision \(state.revision); --history finds a deleted key",
                isKeyAbsent: true)
        }
        return try await history.completing(answer, through: state.revision)
    }

    private func write(
        of key: [UInt8], in state: PastState, skipping without: Set<LogSegmentName>
    ) async throws -> KeyValue? {
        if let last = session.memory.value, last.subject == state.subject, last.write.key == key { return last.write }
        var (found, isFound): (KeyValue?, Bool) = (nil, false)
        func note(_ event: PastEvent) {
            if event.revision <= state.revision, event.isOf(key) { (found, isFound) = (event.write, true) }
        }
        let queue = session.queue(state.choice.route.segments.reversed().filter { !without.contains($0) }, .key(key))
        while !isFound, let segment = try await queue.next() {
            // The segments are read backwards, so each is compared with the backup alone.
            var writers: WriterTrail = WriterTrail(after: state.backup)
            try session.check(segment, of: state, by: &writers)
            PastEvent.forEach(in: segment, after: segment.name.after, through: state.revision, note)
        }
        if !isFound { try await session.open(state.backup).forEachRecord { note(PastEvent($0)) } }
        session.memory.value = found.map { (state.subject, $0) }
        return found
    }
}
