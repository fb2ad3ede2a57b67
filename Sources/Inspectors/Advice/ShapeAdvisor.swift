import Model

/// Finds the number of members that suits a cluster, and the Kubernetes resource that should get its own cluster.
struct ShapeAdvisor {
    let evidence: AdviceEvidence

    /// The requests a second from which on the reads of a member should be shared by more of them.
    private static let manyRequests: Double = 25000
    /// The writes a second, and the bytes in use, from which on a split is worth a second cluster.
    private static let manyWrites: Double = 500
    private static let muchData: Double = 2_147_483_648
    /// The resources that API servers can store apart and that often dominate.
    private static let separable: [String] = ["events", "leases", "pods", "configmaps", "secrets"]

    var size: Advisor.Opinion {
        let size = evidence.cluster.spec.size ?? evidence.cluster.status.members.count(where: \.isVoter)
        if let lack = evidence.lack(of: .serving, days: 1) { return .unknown(lack) }
        let hours = evidence.calmHours(of: .serving)
        // Hours of a smaller size are no failures.
        let resized = evidence.hours.marks.last { $0.cause == ClusterAction.Cause.size.rawValue }?.end
        let failures = hours.filter { hour in hour.value < Double(size) && resized.map { hour.time > $0 } ?? true }
        let days = Set(failures.map { $0.time.secondsSinceEpoch / 86400 }).count
        let record =
            "a member was missing without a planned change on \(days) of the last \((hours.count / 24 + 1).counted("day"))"
        let (requests, writes) = (evidence.hours(of: .requests).peak, evidence.hours(of: .writes).peak)
        switch size {
        case ..<3:
            return resize(size, 3, "NoSpareMember", "the cluster stops with every restart or failure; \(record)")
        case 3 where days >= 3:
            return resize(size, 5, "MembersFailOften", "\(record); on five machines, two members can fail at once")
        case 3:
            guard let requests, let writes, requests / 2 > Self.manyRequests, writes < requests / 10 else { break }
            return resize(
                size, 5, "ManyReads",
                "the busiest hour had \(requests.whole) requests and \(writes.whole) writes a second; if a member "
                    + "fails, two others get them all")
        default:
            if let lack = evidence.lack(of: .serving, days: 28) { return .unknown("\(record); \(lack)") }
            guard days == 0, let requests, requests / 2 < Self.manyRequests / 10 else { break }
            return resize(
                size, size > 5 ? 5 : 3, "MembersUnused",
                "\(record), and the busiest hour had \(requests.whole) requests a second; fewer members write "
                    + "faster, but one failure less is survived")
        }
        return .fits("\(size.counted("member")); \(record)")
    }

    private func resize(_ size: Int, _ wanted: Int, _ reason: String, _ figures: String) -> Advisor.Opinion {
        let change = "run \(wanted.counted("member")) instead of \(size)"
        guard evidence.isLocal else {
            let step: Remedy = "\(wanted > size ? "Add" : "Remove") members, one after the other, until \(wanted) vote."
            return .change([Advice(.size, reason, change, because: figures, step)])
        }
        return .change([
            evidence.advice(.size, reason, change, because: figures, spec: ["size": .integer(Int64(wanted))])
        ])
    }

    var split: Advisor.Opinion {
        if let lack = evidence.lack(of: .writes, days: 1) { return .unknown(lack) }
        let (writes, used) = (evidence.hours(of: .writes, days: 7).peak ?? 0, evidence.database?.used ?? 0)
        let load = "\(used.bytesFigure) are in use, and the busiest hour had \(writes.whole) writes a second"
        guard writes >= Self.manyWrites || used >= Self.muchData else { return .fits(load) }
        let metadata = evidence.cluster.metadata
        guard let keyspace = evidence.checkup?.keyspace else {
            return .unknown("the keys were not read yet; run \(metadata.command("inspect \(metadata.name) keyspace"))")
        }
        var shares: [(prefix: String, percent: Int64, of: String)] = []
        if used >= Self.muchData {
            let all = max(keyspace.versionBytes.bytes, 1)
            shares += keyspace.prefixes.map { ($0.prefix, $0.versionBytes.bytes * 100 / all, "data") }
        }
        if writes >= Self.manyWrites, let watched = evidence.checkup?.writes {
            shares += watched.prefixes.map { ($0.prefix, watched.percent(of: $0), "writes") }
        }
        // A cluster that holds little else is the result of a split.
        let found = shares.filter { share in
            let rest = keyspace.keys - (keyspace.prefixes.first { $0.prefix == share.prefix }?.keys ?? 0)
            return share.percent >= 30 && rest >= 100 && Self.resource(at: share.prefix) != nil
        }
        guard let most = found.max(by: { $0.percent < $1.percent }), let resource = Self.resource(at: most.prefix)
        else {
            return .fits("\(load); no Kubernetes resource that can move has 30 % of that")
        }
        let (name, target) = (metadata.name, "\(metadata.name)-\(resource)")
        let move = metadata.command("migrate \(name) \(target) --method Copy --select \(most.prefix) --size 3")
        let advice = Advice(
            .split, "ResourceDominates", "move the \(resource) to a cluster of their own",
            because: "\(load); \"\(most.prefix.inert)\" has \(most.percent) % of the \(most.of)",
            "Run \(move). Its record then shows the flag --etcd-servers-overrides for the API servers.")
        return .change([advice])
    }

    /// The resource at a prefix such as `/registry/events/`; nil if it is none that can move.
    private static func resource(at prefix: String) -> String? {
        let parts = prefix.split(separator: "/")
        return parts.count == 2 && prefix.hasSuffix("/") ? separable.first { $0 == parts[1] } : nil
    }
}
