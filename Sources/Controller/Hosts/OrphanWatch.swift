import ControllerRuntime
import Members
import Model
import Hosts
import Plans
import Store
import Synchronization
import Telemetry

/// The members' homes and processes on all hosts that belong to no record.
///
/// They exist if records were lost or the store was replaced by an older copy. The controller reports them and leaves
/// them unchanged, because only a person knows whether they are still needed. Those of trial restores are not.
final class OrphanBoard: Sendable {
    /// The homes on one host; nil if it did not answer.
    struct Search: Sendable {
        var host: String
        var homes: [MemberHome]?
    }

    /// The homes by host; empty before the first search.
    private let homes = Mutex<[String: [MemberHome]]>([:])

    /// Stores the result of a search on all hosts; those that did not answer keep their last one.
    ///
    /// - Returns: The homes that are new.
    func put(_ searches: [Search]) -> [(host: String, home: MemberHome)] {
        homes.withLock { known in
            let former = known
            known = [:]
            var news: [(host: String, home: MemberHome)] = []
            for search in searches {
                let old = former[search.host]
                known[search.host] = search.homes ?? old
                for home in search.homes ?? [] where !(old ?? []).contains(where: { $0.path == home.path }) {
                    news.append((search.host, home))
                }
            }
            return news
        }
    }

    /// A finding for each cluster that the homes on a host seem to belong to, clusters with running processes first.
    var findings: [Finding] {
        var all: [Finding] = []
        for (host, homes) in homes.withLock(\.self).sorted(by: { $0.key < $1.key }) {
            let clusters = Dictionary(grouping: homes) { $0.place.prefix(3).joined(separator: "/") }
            all += clusters.sorted { $0.key < $1.key }.map { Self.finding($0.value, below: $0.key, on: host) }
        }
        return all.filter { $0.severity == .critical } + all.filter { $0.severity != .critical }
    }

    private static func finding(_ homes: [MemberHome], below place: String, on host: String) -> Finding {
        let parts = place.split(separator: "/").map(String.init)
        let name = parts.prefix(2).joined(separator: "/")
        let running = homes.filter { $0.pid != nil }
        let paths = homes.map(\.path).joined(separator: ", ")
        let what = homes.count.counted("member")
        // The controller's own host needs no name.
        let there = HostName.isController(host) ? "" : " on machine \"\(host)\""
        let metadata = ObjectMeta(name: parts.count > 1 ? parts[1] : "", namespace: parts.first ?? "")
        let adoption: Remedy =
            "Restore the controller's record store, or apply the manifest of the cluster again and run "
            + "\(metadata.command("adopt \(metadata.name)"))."
        guard !running.isEmpty else {
            return Finding(
                .orphanMembers, .warning, members: homes.compactMap(\.place.last),
                "no record exists for the data of \(what) of cluster \(name)\(there): \(paths)",
                remedy: "\(adoption) If the data is not needed, move these directories out of the data directory"
                    + "\(there).")
        }
        let pids = running.compactMap { home in home.pid.map { "\($0)" } }
        return Finding(
            .orphanMembers, .critical, members: homes.compactMap(\.place.last),
            "no record exists for \(what) of cluster \(name)\(there); running processes: "
                + "\(pids.joined(separator: ", ")). The controller does not inspect, restart or back them up. "
                + "Data: \(paths)",
            remedy:
                "\(adoption) If the cluster is not needed, run `kill \(shell: ShellCommand(arguments: pids))`\(there).")
    }

    /// Metrics for Prometheus; none before the first search.
    var metrics: [MetricFamily] {
        let searched = homes.withLock(\.self)
        guard !searched.isEmpty else { return [] }
        let found = searched.values.flatMap(\.self)
        let running = found.count { $0.pid != nil }
        return [
            MetricFamily(
                "lodestone_orphan_members",
                "Members on all machines that belong to no record, by whether their process runs.",
                samples: [
                    MetricSample(Double(running), ["process": "running"]),
                    MetricSample(Double(found.count - running), ["process": "none"]),
                ])
        ]
    }
}

/// Searches for members that belong to no record, at the start and every minute.
struct OrphanWatch: Component {
    let name = "orphan watch"
    let store: RecordStore
    let hosts: HostBoard
    let orphans: OrphanBoard
    let logger: Logger

    private static let interval = Duration.seconds(60)

    func run() async {
        while !Task.isCancelled {
            do {
                for (host, home) in orphans.put(try await find()) {
                    logger.warning(
                        "A member belongs to no record; it is left unchanged",
                        [
                            "host": .text(host),
                            "directory": .text(home.path),
                            "process": .text(home.pid.map { "\($0)" } ?? "none"),
                            "owner": .text(home.owner?.description ?? "unknown"),
                        ])
                }
            } catch {
                logger.warning("The search for members without a record failed", ["error": .text("\(error)")])
            }
            // Ends early only if the controller stops.
            try? await Task.sleep(for: Self.interval)
        }
    }

    /// The homes on all hosts that belong to no record.
    ///
    /// A record is stored before its members' homes are created, so the homes are listed first. A home may be
    /// quarantined before its record is deleted, so the result is checked again.
    private func find() async throws -> [OrphanBoard.Search] {
        var searches: [OrphanBoard.Search] = []
        for host in hosts.all {
            searches.append(OrphanBoard.Search(host: host.name, homes: await homes(on: host.name)))
        }
        guard searches.contains(where: { !($0.homes ?? []).isEmpty }) else { return searches }
        let records = Claims(of: try await store.list(EtcdCluster.self))
        for index in searches.indices {
            let host = searches[index].host
            var unclaimed = Self.unclaimed(searches[index].homes ?? [], on: host, by: records)
            if host == hosts.own.name {
                // A member that cannot be ended is reported.
                unclaimed = (try? await DrillSweeper.end(among: unclaimed, on: hosts.own, logger: logger)) ?? unclaimed
            }
            guard !unclaimed.isEmpty else {
                if searches[index].homes != nil { searches[index].homes = [] }
                continue
            }
            searches[index].homes = await homes(on: host)?.filter { home in
                unclaimed.contains { $0.path == home.path }
            }
        }
        return searches
    }

    /// The homes on a host; nil if it does not answer, or cannot read them.
    private func homes(on host: String) async -> [MemberHome]? {
        do {
            return try await hosts.homes(on: host)
        } catch {
            logger.warning(
                "The search for members without a record failed",
                ["host": .text(host), "error": .text("\(error)")])
            return nil
        }
    }

    /// The homes on a host that belong to no record.
    ///
    /// On another host, a cluster can have members that were replaced while the host was away. `FormerMembers`
    /// retires them.
    static func unclaimed(_ homes: [MemberHome], on host: String, by claims: Claims) -> [MemberHome] {
        let isOwn = HostName.isController(host)
        return homes.filter { home in
            !claims.places.contains(home.place)
                && (isOwn || !(home.owner.map { claims.owners.contains($0.clusterUID) } ?? false))
        }
    }

    /// What belongs to the records of all clusters.
    struct Claims {
        let places: Set<[String]>
        /// The `uid` of each record.
        let owners: Set<String>

        /// Collects the places of clusters.
        init(of clusters: [EtcdCluster]) {
            places = Set(clusters.flatMap(OrphanWatch.claims))
            owners = Set(clusters.map(\.metadata.uid))
        }
    }

    /// The places of the members that a record has.
    static func claims(of cluster: EtcdCluster) -> [[String]] {
        guard cluster.spec.provider == .local else { return [] }
        return cluster.hostedMembers.map {
            [cluster.metadata.namespace, cluster.metadata.name, cluster.status.incarnation, $0.name]
        }
    }
}
