package import Model

/// Reports copies of backups that cannot be relied on; there is one finding for all copies with the same problem.
enum CopyFindings {
    static func findings(about copies: [BackupCopyStatus], of cluster: ObjectMeta, at now: Timestamp) -> [Finding] {
        guard !copies.isEmpty else { return [] }
        let sorted: [BackupCopyStatus] = copies.sorted { $0.name < $1.name }
        var findings: [Finding] = []
        func add(_ code: FindingCode, _ severity: Severity, _ remedy: Remedy, _ problem: (BackupCopyStatus) -> String?)
        {
            let problems: [String] = sorted.compactMap { copy in problem(copy).map { "the copy \(copy.name) \($0)" } }
            guard !problems.isEmpty else { return }
            let clauses: [Substring] = problems.map { $0.dropLast($0.hasSuffix(".") ? 1 : 0) }
            findings.append(Finding(code, severity, clauses.joined(separator: "; "), remedy: remedy))
        }
        add(
            .backupCopyBehind, .warning,
            "Check that the storages answer, or correct spec.backup.copies with \(cluster.command("edit ec \(cluster.name)")). "
                + "The controller retries within 10 minutes."
        ) { delay(of: $0, at: now) }
        add(
            .backupCopyDamaged, .warning,
            "Run \(cluster.command("backup \(cluster.name)")) for a new backup. Then delete the directory of the damaged "
                + "one from the copy, unless object lock keeps it, and check the disks of that storage."
        ) { copy in
            let count: String = copy.damaged.count == 1 ? "a damaged backup" : "\(copy.damaged.count) damaged backups"
            return copy.damaged.max { $0.key < $1.key }.map { "has \(count): \($0.value)" }
        }
        add(
            .backupDeletionRefused, .info,
            "Permit deletions there. If a rule of the bucket removes old objects, set s3.appendOnly in the copy's storage."
        ) { $0.retentionMessage.isEmpty ? nil : "keeps backups beyond its retention: \($0.retentionMessage)" }
        return findings
    }

    private static func delay(of copy: BackupCopyStatus, at now: Timestamp) -> String? {
        switch copy.state(at: now) {
        case .failing: "fails: \(copy.message.isEmpty ? copy.logMessage : copy.message)"
        case .behind: copy.lag(at: now).map { "is \($0.ageText) behind the first storage" }
        case .unknown: copy.checkedTime.map { "was last checked \((now - $0).ageText) ago" }
        case .copied, .pending, .damaged: nil
        }
    }
}

extension BackupCopyStatus {
    /// The lag above which a copy is behind.
    private static let longestLag: Duration = .seconds(900)

    package func lag(at now: Timestamp) -> Duration? { behindTime.map { max(.zero, now.wholeSeconds - $0) } }

    package func state(at now: Timestamp) -> State {
        if !message.isEmpty || !logMessage.isEmpty { return .failing }
        if lag(at: now) ?? .zero > Self.longestLag { return .behind }
        if now - (checkedTime ?? now) > Self.maximumAge { return .unknown }
        if !damaged.isEmpty { return .damaged }
        return lastBackup.isEmpty ? .pending : .copied
    }
}
