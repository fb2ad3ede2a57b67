import Crypto
import Model
import Store
import Synchronization

/// The roles, bindings and tokens in memory, in the form that every request needs.
///
/// The store's watch keeps the index current (``follow(_:)``). Writes through the API also update it at once
/// (``take(_:from:)``), so that a token is rejected as soon as its revocation is acknowledged.
final class AccessIndex: Sendable {
    /// The newest known state of a record; `object` is nil for a deleted record.
    private struct Entry<Object: Sendable>: Sendable {
        let revision: Int64
        let object: Object?
    }

    private struct State {
        var isLoaded = false
        var roles: [String: Entry<Role>] = [:]
        var bindings: [String: Entry<RoleBinding>] = [:]
        var tokens: [String: Entry<AccessToken>] = [:]
        var names: [[UInt8]: String]?
        var policy: AccessPolicy?
        var version = 0

        /// Notes a change; what depends on it is rebuilt when it is read, so that a large commit costs that once.
        mutating func noteChange(of kind: Kind) {
            version += 1
            if kind == AccessToken.kind { names = nil } else { policy = nil }
        }

        /// The names of the tokens by their digests.
        mutating func currentNames() -> [[UInt8]: String] {
            if let names { return names }
            var found: [[UInt8]: String] = [:]
            // Old versions could store two tokens with the same digest; the older token is then used.
            for token in tokens.values.compactMap(\.object).sorted(by: Self.isOlder) {
                guard let digest = Hex.decode(token.spec.digest), found[digest] == nil else { continue }
                found[digest] = token.metadata.name
            }
            names = found
            return found
        }

        mutating func currentPolicy() -> AccessPolicy {
            if let policy { return policy }
            let made: AccessPolicy = AccessPolicy(
                roles: roles.values.compactMap(\.object), bindings: bindings.values.compactMap(\.object))
            policy = made
            return made
        }

        private static func isOlder(_ left: AccessToken, _ right: AccessToken) -> Bool {
            guard let one = left.metadata.creationTimestamp, let other = right.metadata.creationTimestamp, one != other
            else { return left.metadata.name < right.metadata.name }
            return one < other
        }
    }

    static let kinds = [Role.kind, RoleBinding.kind, AccessToken.kind]

    private let state: Mutex<State>

    /// Creates an index with the policy that applies until it has read records.
    init(_ policy: AccessPolicy = AccessPolicy()) { state = Mutex(State(policy: policy)) }

    var policy: AccessPolicy { state.withLock { $0.currentPolicy() } }

    /// A number that changes with every change of a record.
    var version: Int { state.withLock(\.version) }

    /// Returns the token record with a digest, in any state.
    ///
    /// The lookup need not take constant time: it compares digests, and a client cannot choose the bytes of a digest.
    /// The final comparison takes constant time anyway.
    func token(digest: [UInt8]) -> AccessToken? {
        state.withLock { state in
            guard let name = state.currentNames()[digest], let token = state.tokens[name]?.object,
                let known = Hex.decode(token.spec.digest), ConstantTime.areEqual(known, digest)
            else { return nil }
            return token
        }
    }

    /// Reads all records, unless this was done before.
    func load(from store: RecordStore) async throws(StoreError) {
        guard !state.withLock(\.isLoaded) else { return }
        for kind in Self.kinds {
            let list = try await store.list(StoreQuery(kind))
            state.withLock { state in
                for record in list.records {
                    Self.put(record, into: &state)
                }
                state.noteChange(of: kind)
            }
        }
        state.withLock { $0.isLoaded = true }
    }

    /// Updates the index with the current state of a record that was just written.
    func take(_ id: RecordID, from store: RecordStore) async {
        guard Self.kinds.contains(id.kind) else { return }
        let moment = store.revision
        do throws(StoreError) {
            apply(try await store.get(id))
        } catch {
            // The record was deleted, or reading failed; the watch corrects the second case.
            guard case .notFound = error else { return }
            remove(id, at: moment)
        }
    }

    /// Follows the store until the task is cancelled.
    func follow(_ store: RecordStore) async {
        await withTaskGroup { group in
            for kind in Self.kinds {
                group.addTask { await self.follow(kind, in: store) }
            }
        }
    }

    private func follow(_ kind: Kind, in store: RecordStore) async {
        while !Task.isCancelled {
            var listed: [Record]? = []
            do {
                for try await event in store.watch(StoreQuery(kind), from: .present) {
                    switch event {
                    case .added(let record), .modified(let record, from: _):
                        if listed == nil { apply(record) } else { listed?.append(record) }
                    case .deleted(let record): remove(record.id, at: record.revision)
                    case .complete(let revision):
                        replace(kind, by: listed ?? [], at: revision, in: store)
                        listed = nil
                    case .bookmark: break
                    }
                }
                // The store is closed.
                return
            } catch {
                // The history is no longer available, or the disk failed: start again with the current state. The index
                // keeps its records meanwhile, so no user gains a right. An error of the sleep means that the task was
                // cancelled.
                try? await Task.sleep(for: .seconds(1))
            }
        }
    }

    /// Replaces all records of a kind by those of a new list.
    ///
    /// A state that this store wrote after the list stays: the watch has not sent it yet. A state with a revision that
    /// the store has not reached is of a history that ended, because the records were restored from a backup.
    private func replace(_ kind: Kind, by records: [Record], at revision: Int64, in store: RecordStore) {
        let names = Set(records.map(\.id.name))
        state.withLock { state in
            let written = revision...max(revision, store.revision)
            switch kind {
            case Role.kind: Self.clear(&state.roles, except: written, listed: names)
            case RoleBinding.kind: Self.clear(&state.bindings, except: written, listed: names)
            default: Self.clear(&state.tokens, except: written, listed: names)
            }
            for record in records { Self.put(record, into: &state) }
            state.noteChange(of: kind)
        }
    }

    /// Removes the states that a list replaces, and marks records that are not in it as deleted.
    private static func clear<Object>(
        _ entries: inout [String: Entry<Object>], except written: ClosedRange<Int64>, listed names: Set<String>
    ) {
        for (name, entry) in entries where !written.contains(entry.revision) || entry.revision == written.lowerBound {
            entries[name] = names.contains(name) ? nil : Entry(revision: written.lowerBound, object: nil)
        }
    }

    private func apply(_ record: Record) {
        state.withLock { state in
            if Self.put(record, into: &state) { state.noteChange(of: record.id.kind) }
        }
    }

    private func remove(_ id: RecordID, at revision: Int64) {
        state.withLock { state in
            let isNew =
                switch id.kind {
                case Role.kind: Self.put(nil, id.name, revision, into: &state.roles)
                case RoleBinding.kind: Self.put(nil, id.name, revision, into: &state.bindings)
                default: Self.put(nil, id.name, revision, into: &state.tokens)
                }
            if isNew { state.noteChange(of: id.kind) }
        }
    }

    /// Stores a record unless a newer state is known; a record that does not match its type is treated as deleted.
    @discardableResult
    private static func put(_ record: Record, into state: inout State) -> Bool {
        let (name, revision) = (record.id.name, record.revision)
        return switch record.id.kind {
        case Role.kind: put(try? record.decoded(as: Role.self), name, revision, into: &state.roles)
        case RoleBinding.kind: put(try? record.decoded(as: RoleBinding.self), name, revision, into: &state.bindings)
        default: put(try? record.decoded(as: AccessToken.self), name, revision, into: &state.tokens)
        }
    }

    private static func put<Object>(
        _ object: Object?, _ name: String, _ revision: Int64, into entries: inout [String: Entry<Object>]
    ) -> Bool {
        if let known = entries[name], known.revision >= revision { return false }
        entries[name] = Entry(revision: revision, object: object)
        return true
    }
}
