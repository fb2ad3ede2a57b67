import Etcd
import Model
import Observers
import Plans
import Store
import Synchronization

/// Reads from etcd whether the users that were applied are still in force, and keeps the last reading of each cluster.
final class UserWatch: Sendable {
    private struct Entry {
        let reading: UserReading
        let time: Timestamp
        /// The book with which etcd was compared; the reading says nothing about another one.
        let book: UserBook
    }

    private static let timeout: Duration = .seconds(5)

    private let observer: BackgroundObserver
    /// By the uid of the cluster.
    private let entries: Mutex<[String: Entry]> = Mutex([:])

    init(_ observer: BackgroundObserver) { self.observer = observer }

    /// The newest reading; nil if there is none for this book.
    ///
    /// One that is due and takes long wakes the cluster.
    func reading(of cluster: EtcdCluster, _ book: UserBook, _ access: ClusterAccess, _ finder: MemberFinder) async
        -> UserReading?
    {
        guard book.isApplied else { return nil }
        let (uid, now): (String, Timestamp) = (cluster.metadata.uid, .now)
        if UserReading.isDue(for: cluster, after: entry(uid, book).map { ($0.reading, $0.time) }, at: now) {
            _ = await observer.observe(Self.subject(cluster), for: RecordID(of: cluster)) { [self] in
                let reading: UserReading = await Self.read(cluster, book, access, finder)
                entries.withLock { $0[uid] = Entry(reading: reading, time: now, book: book) }
            }
        }
        return entry(uid, book)?.reading
    }

    func forget(_ cluster: EtcdCluster) {
        entries.withLock { $0[cluster.metadata.uid] = nil }
        observer.forget([Self.subject(cluster)])
    }

    /// The number of changes to users, roles and authentication; nil if the member does not show it.
    static func revision(of cluster: EtcdCluster, at client: EtcdClient) async throws(EtcdError) -> Int64? {
        guard !UserReading.knowsAuthStatus(cluster) else {
            return Int64(clamping: try await client.authStatus(timeout: timeout).authRevision)
        }
        let pages: EtcdPages = EtcdPages(client)
        defer { pages.close() }
        return try? await pages.authRevisionMetric()
    }

    private static func subject(_ cluster: EtcdCluster) -> String { "users of \(cluster.displayName)" }

    private func entry(_ uid: String, _ book: UserBook) -> Entry? {
        entries.withLock { $0[uid] }.flatMap { $0.book == book ? $0 : nil }
    }

    private static func read(
        _ cluster: EtcdCluster, _ book: UserBook, _ access: ClusterAccess, _ finder: MemberFinder
    ) async -> UserReading {
        let serving: [MemberStatus] = cluster.plannedMembers.filter { $0.isVoter && $0.phase == .running }
        guard let member = serving.first(where: { $0.role == .leader }) ?? serving.first else {
            return .failed("no member serves")
        }
        do {
            let client: EtcdClient = try finder.client(for: member.endpoint, of: try await access.target(for: cluster))
            let found: Int64? = try await revision(of: cluster, at: client)
            // etcd counts `auth disable` as a change. The question that follows leaves a warning in its log.
            if let found, found == book.authRevision { return .same }
            guard try await client.hasAuthentication(timeout: timeout) else { return .disabled }
            return found == nil ? .same : .changed
        } catch {
            return .failed("\(error)")
        }
    }
}
