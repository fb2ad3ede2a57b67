import Model

/// Decides when an ``Interlude`` begins and ends, and takes its times out of a map.
enum Interludes {
    /// How long after a cut-over times stay promised, if they were shown before the cluster had its next pass.
    private static let longestNotice: Duration = .seconds(5)

    /// The interludes of a cluster, with the news of the migrations in its namespace.
    static func updated(of cluster: EtcdCluster, among migrations: [EtcdMigration], at now: Timestamp) -> [Interlude] {
        var all: [Interlude] = cluster.status.interludes
        let away: EtcdMigration? = migrations.first {
            $0.spec.sourceRef.name == cluster.metadata.name && $0.status.phase == .completed
                && $0.status.wayBack?.isActive ?? false
        }
        if let index = all.lastIndex(where: { $0.to == nil }) {
            guard away == nil else { return all }
            let seen: [Int64] = [cluster.status.revision, cluster.status.backup?.log?.revision].compactMap(\.self)
            all[index].throughRevision = seen.reduce(all[index].afterRevision, max)
            all[index].to = max(now.nextWholeSecond, all[index].from + .seconds(1))
        } else if let away, let cutOver = away.status.completionTime {
            var interlude: Interlude = Interlude()
            interlude.servedBy = away.spec.destinationRef.name
            interlude.afterRevision = away.status.frozenRevision ?? 0
            interlude.from = min(max(now.nextWholeSecond, cutOver + .seconds(1)), cutOver + longestNotice)
            all.append(interlude)
        }
        return all
    }

    /// Whether the times of a map end at an interlude, although its latest state can be restored.
    static func limit(_ map: RestoreMapStatus?, of cluster: EtcdCluster) -> Bool {
        cluster.status.interludes.contains { $0.from == map?.spans.last?.to } && map?.openGap == nil
    }

    /// Removes the times of an interlude; the spans keep all revisions, so that a lost segment is still noticed.
    static func remove(_ interlude: Interlude, from map: inout RestoreMapStatus) {
        let spans: [RestoreSpan] = map.spans.flatMap { parts(of: $0, outside: interlude) }
        guard spans != map.spans else { return }
        map.spans = spans
        // A gap without an end would mean that the latest state is lost.
        guard let through = interlude.throughRevision else { return }
        var gap: RestoreGap = RestoreGap(
            .timesUnknown, interlude.reason, after: interlude.afterRevision, through: through)
        (gap.from, gap.to, gap.foundTime) = (interlude.from, interlude.to, interlude.to)
        guard !map.gaps.contains(gap) else { return }
        let later: Int? = map.gaps.firstIndex { $0.to == nil || ($0.from ?? interlude.from) > interlude.from }
        map.gaps.insert(gap, at: later ?? map.gaps.count)
    }

    private static func parts(of span: RestoreSpan, outside interlude: Interlude) -> [RestoreSpan] {
        guard span.hasTimes, span.to > interlude.from, span.from <= interlude.from || interlude.contains(span.from)
        else { return [span] }
        var (before, after): (RestoreSpan, RestoreSpan) = (span, span)
        before.to = interlude.from
        guard let end = interlude.to, end <= span.to else { return [before] }
        after.from = end
        guard before.hasTimes else { return [after] }
        let border: Int64 = min(max(interlude.throughRevision ?? 0, span.firstRevision), span.lastRevision)
        (before.lastRevision, after.firstRevision) = (border, border)
        return [before, after]
    }
}
