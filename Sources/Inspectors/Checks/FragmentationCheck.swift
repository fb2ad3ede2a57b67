import Model

extension FindingCode {
    /// Much of a database file is free, and a defragmentation would help.
    static let databaseHollow: FindingCode = "DatabaseHollow"
}

/// Finds database files that a defragmentation would make much smaller.
///
/// Free space in the file is no fault: etcd uses it again. It matters if the file comes close to the quota.
struct FragmentationCheck: Check {
    let name = "fragmentation"
    let summary = "whether a database file near its quota is mostly free space"
    let limits = [
        CheckLimit("freePercent", 50, 1...100, "a warning if more of the file is free"),
        CheckLimit("quotaPercent", 70, 1...100, "no finding if the file uses less of the quota"),
    ]

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let samples = evidence.samples.filter { $0.status.dbSize > 0 }
        guard !samples.isEmpty else { return .unknown("no member reports the size of its database") }
        func free(_ status: StatusSample) -> Double { 100 - Double(status.dbSizeInUse) / Double(status.dbSize) * 100 }
        let most = samples.map { free($0.status) }.max() ?? 0
        let message = "at most \(max(most, 0).whole) % of a database file is free"
        guard let quota = evidence.quota, quota != 0 else {
            return .unknown("\(message); the quota is unknown")
        }
        guard quota > 0 else {
            return .notApplicable("\(message); the quota is switched off", clearsFindings: true)
        }
        let edge = evidence.edge(limits["freePercent"], of: .databaseHollow)
        let hollow = samples.filter {
            free($0.status) > edge && Double($0.status.dbSize) / quota * 100 > limits["quotaPercent"]
        }
        guard let worst = hollow.max(by: { free($0.status) < free($1.status) }) else { return CheckOpinion(message) }
        return CheckOpinion(
            message,
            [
                Finding(
                    .databaseHollow, .warning, members: hollow.map(\.name),
                    "free space uses up the quota: the database file of \(worst.name) has \(ByteCount(worst.status.dbSize).rounded), of which "
                        + "\(free(worst.status).whole) % are free; etcd counts the whole file against the quota of "
                        + "\(ByteCount(quota.whole).rounded)",
                    remedy: evidence.remedies.defragment)
            ])
    }
}
