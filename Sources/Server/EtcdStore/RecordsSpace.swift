import Etcd
public import Model
import Transport

/// How full the etcd with the records is.
///
/// At its quota etcd still reads and renews leases, so nothing else shows that no controller can work.
public struct RecordsSpace: Sendable, Equatable {
    /// The part of the quota, in percent, from which there is a finding.
    private static let warningPercent: Int64 = 80

    /// The client URLs of the members.
    var endpoints: [String] = []
    /// Whether etcd refuses writes for lack of space.
    public internal(set) var isFull: Bool = false
    /// The newest revision of etcd.
    var revision: Int64?
    /// The size of the largest database.
    var size: Int64?
    /// The smallest quota of a member.
    var quota: Int64?

    /// Creates the state before the first answer.
    public init() {}

    /// Asks etcd again; what it does not answer stays as it was.
    ///
    /// With `isMeasured`, all members are asked for their size and quota too.
    public mutating func update(from log: EtcdCommitLog, isMeasured: Bool) async {
        endpoints = log.endpoints.clients.map(\.endpoint.url)
        // etcd checks its space before the condition, which is never true. This needs no more rights than a commit.
        let trial = Transaction(
            if: [Compare(.key(log.keys.head), .less, .createRevision(0))], then: [.put(PutRequest(log.keys.term, []))])
        let wasFull = isFull
        do throws(EtcdError) {
            revision = try await log.endpoints.perform { (client) throws(EtcdError) in
                try await client.commit(trial, isIdempotent: true, timeout: EtcdCommitLog.callLimit)
            }.header.revision
            isFull = false
        } catch {
            guard error.code == .noSpace else { return }
            isFull = true
        }
        if isMeasured || isFull != wasFull { await measure(log) }
    }

    private mutating func measure(_ log: EtcdCommitLog) async {
        var (sizes, quotas): ([Int64], [Int64]) = ([], [])
        for client in log.endpoints.clients {
            // Some releases show their status only to root; the figures then stay unknown.
            guard let status = try? await client.status(timeout: EtcdCommitLog.callLimit) else { continue }
            sizes.append(status.databaseSize)
            revision = status.header.revision
            if let quota = try? await EtcdPages(client).quota(timeout: EtcdCommitLog.callLimit), quota > 0 {
                quotas.append(quota)
            }
        }
        (size, quota) = (sizes.max() ?? size, quotas.min() ?? quota)
    }

    /// The finding if etcd is at its quota or close to it.
    public var finding: Finding? {
        var figures = ""
        if let size, let quota { figures = " (\(ByteCount(size).rounded) of \(ByteCount(quota).rounded))" }
        if isFull {
            return Finding(
                .recordsFull, .critical,
                "the etcd with the records has reached its quota\(figures): no record can change, so no cluster is "
                    + "repaired or backed up, and no other controller can be elected",
                remedy: remedy)
        }
        guard let size, let quota, size >= quota / 100 * Self.warningPercent else { return nil }
        return Finding(
            .recordsNearlyFull, .warning,
            "the etcd with the records is close to its quota\(figures); at the quota, all controllers stop working",
            remedy: remedy)
    }

    private var remedy: Remedy {
        let tool: ShellCommand = "etcdctl --endpoints \(endpoints.joined(separator: ","))"
        var commands: [ShellCommand] = revision.map { ["\(tool) compact --physical \(shell: $0)"] } ?? []
        commands.append("\(tool) defrag")
        if isFull { commands.append("\(tool) alarm disarm") }
        return "With the credentials of the --store options, run \(Remedy(inOrder: commands)). To prevent this, start "
            + "that etcd with --auto-compaction-retention 5m and a larger --quota-backend-bytes."
    }
}
