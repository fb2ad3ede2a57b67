package import Model

/// Brings one copy up to date: a state machine that a job follows with storages, and the simulation with models.
///
/// A round begins with a listing, so it can be interrupted after any action. It removes backups only after it has read
/// all bytes of the newest one, and never because the first storage lacks them.
package struct CopyRound: Sendable {
    package enum Action: Sendable, Hashable {
        /// Lists the copy (`listed`).
        case list
        /// Checks that the first storage answers, and is another place than the copy (`incomplete`).
        case compare([String])
        /// Copies the objects of a backup and reads them back, the manifest last; wrong ones are replaced.
        case transfer(String)
        /// Reads all bytes of a backup in the copy.
        case verify(String)
        /// Copies the missing segments after a revision, first those that follow a backup (`copiedLog`).
        case copyLog(after: Int64, newest: Int64, comparesBytes: Bool)
        /// Finds the last revision that the copy restores from a backup (`reach`).
        case readReach(String)
        /// Reads the end of a backup's lock (`lock`).
        case readLock(String)
        /// Finds the backups that restores read (`inUse`).
        case readRestores
        case remove(String)
        /// Removes the change log up to a revision, and the leftovers of interrupted rounds.
        case pruneLog(through: Int64)
    }

    package enum Answer: Sendable {
        case done
        /// The backups with a valid manifest, and what is wrong with these or others.
        case listed([StoredBackup], damaged: [String: String])
        /// The backups that lack an object of their original.
        case incomplete([String: String])
        case copiedLog(isComplete: Bool)
        case reach(Int64)
        /// The end of the lock, and whether another client has deleted or overwritten the backup.
        case lock(Timestamp?, isHidden: Bool = false)
        case inUse(BackupsInUse)
    }

    /// How many backups one round copies, so that a new one does not wait for a long history.
    private static let transferLimit: Int = 4

    package let order: CopyOrder
    private var done: Set<Action> = []
    private var held: [StoredBackup] = []
    private var verified: Set<String> = []
    /// The backups whose damage each listing shows again.
    private var visiblyDamaged: Set<String> = []
    private var isLogComplete: Bool = true
    /// Whether both storages have answered so far.
    private var canCopy: Bool = true
    /// False until the copy is known to be another place than the first storage, whose backups must not be removed.
    private var mayRemove: Bool = false
    /// The backups that are still to be removed, oldest first.
    private var surplus: ArraySlice<String> = []
    /// The revision up to which the log goes although older backups stay.
    private var logStart: Int64 = 0

    private(set) var isListed: Bool = false
    private(set) var hasAppliedRetention: Bool = false
    private(set) var damaged: [String: String] = [:]
    /// The backups whose originals are missing or damaged.
    private(set) var badOriginals: [String] = []
    private(set) var copied: [String] = []
    private(set) var repaired: [String] = []
    private(set) var removed: [String] = []
    private(set) var reach: Int64?
    private(set) var lockedUntil: Timestamp?
    private(set) var failure: String?
    /// Why something beyond retention could not be removed.
    private(set) var refusal: String?

    package init(_ order: CopyOrder) { self.order = order }

    /// The backups in the copy that are not known to be damaged, newest first.
    var good: [StoredBackup] { newestFirst(held.filter { damaged[$0.name] == nil }) }
    /// The damage to report and to remember.
    ///
    /// A backup that good ones have replaced and only its lock keeps is not needed, and cannot be deleted.
    var relevantDamage: [String: String] {
        guard order.route.target.s3?.lock != nil, !order.route.target.isAppendOnly else { return damaged }
        let usable: [StoredBackup] = good.filter { !order.unknown.contains($0.name) }
        return damaged.filter { name, _ in
            !visiblyDamaged.contains(name) || !beyondRetention(usable + held.filter { $0.name == name }).contains(name)
        }
    }

    var isNewestVerified: Bool { good.first.map { verified.contains($0.name) } ?? false }
    /// Whether a limit has left work for another round.
    var hasMore: Bool { !isLogComplete || missing != nil }

    /// The next action; nil at the end.
    package var next: Action? {
        guard isListed else { return firstOpen([.list]) }
        if let name = surplus.first { return .remove(name) }
        if hasAppliedRetention {
            return held.map(\.heldRevision).min().flatMap { firstOpen([.pruneLog(through: max($0, logStart))]) }
        }
        if done.count == 1 { return .compare(Set(order.offered.map(\.name)).intersection(good.map(\.name)).sorted()) }
        if canCopy, copied.count < Self.transferLimit, let missing { return .transfer(missing) }
        let good: [StoredBackup] = good
        guard let newest = good.first, let oldest = good.map(\.heldRevision).min() else { return nil }
        var actions: [Action] = []
        if newest.name != order.trusted, !isNewestVerified { actions.append(.verify(newest.name)) }
        if canCopy {
            actions.append(
                .copyLog(
                    after: max(oldest, min(order.logStart, newest.heldRevision)), newest: newest.heldRevision,
                    comparesBytes: order.trusted == nil))
        }
        actions += [.readReach(newest.name), .readLock(newest.name)]
        if mayRemove, isNewestVerified { actions.append(.readRestores) }
        return firstOpen(actions)
    }

    /// Takes the result of an action.
    package mutating func take(_ result: Result<Answer, any Error>, of action: Action) {
        done.insert(action)
        if case .remove = action { surplus = surplus.dropFirst() }
        switch result {
        case .failure(let error): fail(action, error)
        case .success(.done): complete(action)
        case .success(.listed(let backups, let faults)):
            (isListed, held, visiblyDamaged) = (true, backups, Set(faults.keys))
            // Records have whole seconds, and retention must give a copy the same place as its original.
            for index in held.indices { held[index].finishTime = held[index].finishTime.wholeSeconds }
            damaged = order.damaged.filter { name, _ in backups.contains { $0.name == name } }.merging(faults) { $1 }
        case .success(.incomplete(let faults)):
            mayRemove = order.removes
            damaged.merge(faults) { $1 }
        case .success(.copiedLog(let isComplete)): isLogComplete = isComplete
        case .success(.reach(let revision)): reach = revision
        case .success(.lock(let end, let isHidden)):
            lockedUntil = end
            guard isHidden else { return }
            // It is lost when its lock ends.
            mayRemove = false
            failure =
                failure ?? "another client has deleted or overwritten its newest backup; only object lock keeps it"
        case .success(.inUse(let backups)):
            hasAppliedRetention = true
            guard !order.route.target.isAppendOnly else { return }
            // A damaged or unusable backup takes the place of no good one, and only the newest one was verified.
            guard let newest = good.first, !order.unknown.contains(newest.name) else { return }
            if backups.isEmpty { logStart = min(order.logStart, newest.heldRevision) }
            let known: Set<String> = Set(beyondRetention(good.filter { !order.unknown.contains($0.name) }))
            let names: [String] =
                beyondRetention(good).filter { known.contains($0) || order.unknown.contains($0) }
                + beyondRetention(held).filter { damaged[$0] != nil }
            surplus = names.filter { !backups.contains(stored: $0) }[...]
        }
    }

    private mutating func complete(_ action: Action) {
        switch action {
        case .transfer(let name):
            if damaged.removeValue(forKey: name) == nil { copied.append(name) } else { repaired.append(name) }
            held = held.filter { $0.name != name } + order.offered.filter { $0.name == name }
            verified.insert(name)
        case .verify(let name): verified.insert(name)
        case .remove(let name):
            held.removeAll { $0.name == name }
            damaged[name] = nil
            removed.append(name)
        case .list, .compare, .copyLog, .readReach, .readLock, .readRestores, .pruneLog: break
        }
    }

    private mutating func fail(_ action: Action, _ error: any Error) {
        switch (action, BackupFailure.kind(of: error)) {
        case (.verify(let name), .damaged), (.verify(let name), .notFound): damaged[name] = "\(error)"
        // The retention of the first storage may have removed it.
        case (.transfer(let name), .notFound): badOriginals.append(name)
        case (.transfer(let name), .damaged):
            badOriginals.append(name)
            failure = failure ?? "\(error)"
        // A storage with locks cannot replace objects, and the damage is reported anyway.
        case (.transfer(let name), _) where damaged[name] != nil: break
        case (.remove, .notFound): complete(action)
        case (.remove, .locked), (.pruneLog, .locked): break
        case (.remove, _), (.pruneLog, _): (refusal, surplus) = (refusal ?? "\(error)", [])
        // Nothing is removed while it is unknown whether the newest backup stays, and what it restores.
        case (.readLock, _), (.readReach, _): (failure, canCopy, mayRemove) = (failure ?? "\(error)", false, false)
        default: (failure, canCopy) = (failure ?? "\(error)", false)
        }
    }

    /// The newest backup that the copy lacks and would keep, unless this round has tried it.
    private var missing: String? {
        let good: [StoredBackup] = good
        let settled: Set<String> = Set(good.map(\.name) + badOriginals)
        let open: [StoredBackup] = order.offered.filter {
            !settled.contains($0.name) && !done.contains(.transfer($0.name))
        }
        let unwanted: Set<String> = Set(beyondRetention(good + open))
        return open.first { !unwanted.contains($0.name) }?.name
    }

    private func beyondRetention(_ backups: [StoredBackup]) -> [String] {
        let counted: [StoredBackup] = backups.filter { !order.exempt.contains($0.name) }
        return RetentionPlan(of: counted, policy: RetentionPolicy(order.retention), at: order.time).removed.map(\.name)
    }

    private func newestFirst(_ backups: [StoredBackup]) -> [StoredBackup] {
        RetentionPlan(of: backups, policy: RetentionPolicy(keepLast: .max), at: order.time).kept.map(\.backup)
    }

    private func firstOpen(_ actions: [Action]) -> Action? { actions.first { !done.contains($0) } }
}
