internal import Etcd
internal import Model

extension EtcdV2Session {
    /// Applies the changes from the tail, in order, in as few transactions as possible.
    func apply(_ items: [EtcdV2Tail.Item]) async throws {
        guard !items.isEmpty else { return }
        var batch = EtcdV2Batch()
        // All changes up to this index are in the batch or already written.
        var reached = progress.applied
        for item in items {
            switch item {
            case .head(let index): note(head: index)
            case .away(let error): progress.waiting = ReplicationError(error)
            case .quiet(let index):
                note(head: index)
                reached = max(reached, index)
            case .change(let event):
                note(head: event.index)
                let (changes, toWalk) = try await effects(of: event)
                if !changes.isEmpty || !toWalk.isEmpty { progress.lastChange = max(progress.lastChange, event.index) }
                for change in changes {
                    if case .deleteRange(let range) = change, checkpoint.policy == .overwrite {
                        try await commit(batch, upTo: reached)
                        batch = EtcdV2Batch()
                        try await removeOurs(range)
                    } else if !batch.add(change) {
                        try await commit(batch, upTo: reached)
                        batch = EtcdV2Batch()
                        _ = batch.add(change)
                    }
                }
                reached = max(reached, event.index)
                progress.keysCopied += 1
                if !toWalk.isEmpty {
                    try await commit(batch, upTo: reached)
                    batch = EtcdV2Batch()
                    for path in toWalk { try await refresh(path) }
                }
            }
        }
        try await commit(batch, upTo: reached)
        reportProgress()
    }

    /// Writes a batch together with the checkpoint.
    func commit(_ batch: EtcdV2Batch, upTo index: UInt64) async throws {
        let changes = batch.changes
        guard !changes.isEmpty || hidden != storedHidden || checkpoint.index == 0 || progress.phase == .walk else {
            // Nothing must be written. The next checkpoint records the progress.
            progress.applied = max(progress.applied, index)
            return
        }
        checkpoint.index = max(checkpoint.index, index)
        if !changes.isEmpty || progress.phase == .walk { progress.lastChange = max(progress.lastChange, index) }
        for attempt in 1... {
            var operations: [Transaction.Operation] = []
            for change in changes { operations.append(try await operation(change)) }
            if hidden != storedHidden {
                if operations.count >= EtcdV2Batch.mostOperations {
                    // The list is written in a separate transaction before the changes.
                    revision = try await applied([hiddenList()])
                } else {
                    operations.append(hiddenList())
                }
            }
            switch try await destination.commit(operations, checkpoint, over: revision) {
            case .applied(let revision):
                self.revision = revision
                storedHidden = hidden
                progress.applied = max(progress.applied, index)
                return
            case .leaseMissing where attempt < 5: leases.forgetLeases()
            case .leaseMissing:
                throw ReplicationError(
                    .unavailable, EtcdV2Destination.subject, "leases expire before their keys are written",
                    remedy: "check why the destination is slow")
            }
        }
    }

    private func hiddenList() -> Transaction.Operation {
        .put(PutRequest(EtcdV2HiddenList.key(replication.name), EtcdV2HiddenList.encode(hidden)))
    }

    private func applied(_ operations: [Transaction.Operation]) async throws -> Int64 {
        guard case .applied(let revision) = try await destination.commit(operations, checkpoint, over: revision) else {
            throw EtcdV2Destination.takenOver("migration named \(replication.name)")
        }
        storedHidden = hidden
        return revision
    }

    private func operation(_ change: EtcdV2Batch.Change) async throws -> Transaction.Operation {
        switch change {
        case .put(let key, let value, let ending):
            guard let ending else { return .put(PutRequest(key, value)) }
            return .put(
                PutRequest(key, value, lease: .id(try await leases.lease(ending: ending, grant: destination.grant))))
        case .delete(let key): return .deleteRange(DeleteRangeRequest(.key(key)))
        case .deleteRange(let range): return .deleteRange(DeleteRangeRequest(range))
        }
    }

    /// The writes that a change requires at the destination, and the directories that must be read again.
    private func effects(of event: EtcdV2Event) async throws -> (changes: [EtcdV2Batch.Change], toWalk: [EtcdV2Path]) {
        let path = event.node.path
        guard !mapping.ranges(below: path).isEmpty || mapping.key(for: path) != nil else { return ([], []) }
        if event.isRemoval { return (removal(of: path, isDirectory: event.isOfDirectory), []) }
        // The tail does not contain the earlier content of a newly found hidden directory.
        var toWalk = try meet(path).filter { $0 != path }
        var changes = markers(for: path)
        if event.node.isDirectory {
            if let previous = event.previous, !previous.isDirectory, let key = mapping.key(for: path) {
                leases.note(path, isDirectory: false, ends: nil)
                changes.append(.delete(key: key))
            }
            changes += marker(for: path, ends: event.node.expiration)
            let old = leases.ending(of: path)
            if old != event.node.expiration {
                leases.note(path, isDirectory: true, ends: event.node.expiration)
                // Everything in the directory now expires at another time.
                if event.previous?.isDirectory == true || old != nil { toWalk.append(path) }
            }
        } else if let key = mapping.key(for: path) {
            let value = event.node.value ?? []
            if path.isDamaged || value.containsReplacement { progress.doubtful += 1 }
            let ends = EtcdV2TreeReader.earliest(event.node.expiration, leases.inherited(by: path))
            leases.note(path, isDirectory: false, ends: ends)
            changes.append(.put(key: key, value: value, ending: ends.map(EtcdV2Leases.second)))
        }
        return (changes, toWalk)
    }

    private func removal(of path: EtcdV2Path, isDirectory: Bool) -> [EtcdV2Batch.Change] {
        if hidden.contains(path), !replication.options.hiddenPaths.contains(where: { path.contains($0) }) {
            hidden.remove(path)
        }
        guard isDirectory else {
            leases.note(path, isDirectory: false, ends: nil)
            return mapping.key(for: path).map { [.delete(key: $0)] } ?? []
        }
        leases.remove(below: path)
        if mapping.keepsDirectories { directories = directories.filter { !path.contains($0) } }
        return mapping.ranges(below: path).map { .deleteRange($0) }
    }

    /// The keys of the directories that a new node created implicitly.
    ///
    /// etcd sends no events for them.
    private func markers(for path: EtcdV2Path) -> [EtcdV2Batch.Change] {
        guard mapping.keepsDirectories else { return [] }
        return path.ancestors.flatMap { marker(for: $0, ends: leases.ending(of: $0)) }
    }

    private func marker(for directory: EtcdV2Path, ends moment: Timestamp?) -> [EtcdV2Batch.Change] {
        guard mapping.keepsDirectories, let rule = mapping.rule(for: directory), directory != rule.source,
            moment != leases.ending(of: directory) || !directories.contains(directory)
        else { return [] }
        directories.insert(directory)
        let ends = EtcdV2TreeReader.earliest(moment, leases.inherited(by: directory))
        return [.put(key: rule.directoryKey(for: directory), value: [], ending: ends.map(EtcdV2Leases.second))]
    }

    /// Deletes the keys of a range that this migration wrote, and keeps keys that existed before.
    private func removeOurs(_ range: KeyRange) async throws {
        var options = BulkWriter.Options()
        options.condition = destination.condition(revision)
        options.rounds = destination.rounds
        try await destination.endpoints.bulkWrite(options: options) { writer in
            try await KeyspaceReader(destination.endpoints, range).forEachPage { page in
                for pair in page.keyValues where pair.modRevision > checkpoint.base {
                    try await writer.delete(pair.key)
                }
            }
        }
    }

    /// Reads a node and everything below it again, and updates the destination.
    private func refresh(_ path: EtcdV2Path) async throws {
        guard let (node, _) = try await EtcdV2TreeReader.get(path, source, progress.applied) else { return }
        guard node.isDirectory else {
            let event = EtcdV2Event(.set, node)
            return try await commitAlone(try await effects(of: event).changes)
        }
        for rule in mapping.rules where rule.source.contains(path) || path.contains(rule.source) {
            let directory = rule.source.contains(path) ? path : rule.source
            try await walk(rule, below: directory, minimumIndex: progress.applied)
        }
    }

    private func commitAlone(_ changes: [EtcdV2Batch.Change]) async throws {
        var batch = EtcdV2Batch()
        for change in changes where !batch.add(change) {
            try await commit(batch, upTo: progress.applied)
            batch = EtcdV2Batch()
            _ = batch.add(change)
        }
        try await commit(batch, upTo: progress.applied)
    }

    /// Reads the nodes that expire soon again, because the store sends no event when a time to live is renewed.
    func renew() async throws {
        guard ContinuousClock.now >= nextRenewal else { return }
        nextRenewal = .now + .milliseconds(400)
        leases.tidy()
        let due = leases.due()
        var changes: [EtcdV2Batch.Change] = []
        for start in stride(from: 0, to: due.count, by: 8) {
            let found: [(path: EtcdV2Path, node: EtcdV2Node?)]
            do {
                found = try await read(due[start..<min(start + 8, due.count)])
            } catch let error as EtcdV2Error where error.isTransient {
                // The tail reports a lasting failure. Until then the nodes stay due.
                return
            }
            for (path, node) in found {
                guard let node else {
                    // The event of the deletion will follow.
                    leases.note(path, isDirectory: false, ends: nil)
                    continue
                }
                let known = node.isDirectory ? leases.ending(of: path) : leases.ending(ofKey: path)
                let ends = EtcdV2TreeReader.earliest(node.expiration, leases.inherited(by: path))
                if node.isDirectory {
                    if known != node.expiration { try await refresh(path) }
                } else if known != ends.map(EtcdV2Leases.second).map(Timestamp.init(secondsSinceEpoch:)) {
                    changes += try await effects(of: EtcdV2Event(.set, node)).changes
                }
            }
        }
        if !changes.isEmpty { try await commitAlone(changes) }
    }

    private func read(_ paths: ArraySlice<EtcdV2Path>) async throws -> [(path: EtcdV2Path, node: EtcdV2Node?)] {
        let (source, minimum) = (source, progress.applied)
        return try await withThrowingTaskGroup(of: (EtcdV2Path, EtcdV2Node?).self) { group in
            for path in paths {
                group.addTask { (path, try await EtcdV2TreeReader.get(path, source, minimum)?.node) }
            }
            var found: [(path: EtcdV2Path, node: EtcdV2Node?)] = []
            for try await (path, node) in group { found.append((path, node)) }
            return found
        }
    }
}
