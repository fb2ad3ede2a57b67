import Model

extension FindingCode {
    /// The members run different versions of etcd, and no upgrade is in progress.
    static let versionsDiffer: FindingCode = "VersionsDiffer"
    /// The version of etcd has a grave defect that a newer patch release fixes.
    static let versionDefective: FindingCode = "VersionDefective"
    /// The minor version of etcd gets no fixes any more.
    static let versionUnsupported: FindingCode = "VersionUnsupported"
}

/// Compares the versions of the members with each other, with the supported ones and with the known defects of etcd.
///
/// A grave defect that a newer patch release fixes is a warning if all its conditions hold. It is information if the
/// cluster does not show that, and so is a serious vulnerability. All other defects are only counted, because each older
/// version has many that never matter.
struct VersionCheck: Check {
    let name = "version"
    let summary = "members with different versions, unsupported versions, and versions with a grave defect"
    let isSteady: Bool = true
    let causedByWork: Set<FindingCode> = [.versionsDiffer]

    /// What makes a defect grave that is not critical.
    private static let grave: Set<String> = ["data-loss", "inconsistency", "start-failure"]

    private typealias Defect = (advisory: Advisory, isCertain: Bool)

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let members = evidence.samples.compactMap { sample in
            EtcdVersion(sample.status.version).map { (name: sample.name, version: $0) }
        }
        let versions = Set(members.map(\.version)).sorted()
        guard let newest = versions.last else { return .unknown("no member reports its version") }
        let use = evidence.advisoryUse
        let known = versions.map { (version: $0, defects: AdvisoryTable.defects(of: $0, in: use)) }
        let defective = known.map { version, defects in
            (version: version, defects: defects.filter { Self.severity(of: $0, in: version) != nil })
        }.filter { !$0.defects.isEmpty }
        // The newest version of a member can have a defect too, and no upgrade may lead to it.
        let fixed = ReleaseLine.of(newest).map { max($0.newest, newest) } ?? newest
        // All findings lead to one version. If no member has a supported one, that is in the next minor version.
        let isEnded: Bool = ReleaseLine.supported(after: newest) != nil
        let goal: EtcdVersion = isEnded ? Self.step(from: versions.first ?? newest) : fixed
        var findings: [Finding] = []
        // The controller's own upgrade is no finding.
        let isExpected = evidence.pause(after: evidence.past.workTime) != nil && !evidence.isOpen(.versionsDiffer)
        if versions.count > 1, !isExpected {
            let old = members.filter { $0.version != newest }.map(\.name)
            // The upgrade of an Imported cluster is not known here, and may take its time.
            let isLocal = evidence.cluster?.spec.provider == .local
            let target =
                defective.isEmpty && versions.allSatisfy { ReleaseLine.supported(after: $0) == nil } ? newest : goal
            findings.append(
                Finding(
                    .versionsDiffer, isLocal ? .warning : .info, members: old,
                    "\(old.listed) \(old.count == 1 ? "runs" : "run") an older version than etcd \(newest)",
                    remedy: Self.upgrade(to: target, from: versions, evidence)))
        }
        let ended = members.filter { ReleaseLine.supported(after: $0.version) != nil }
        if let oldest = ended.map(\.version).min(), let supported = ReleaseLine.supported(after: oldest) {
            findings.append(
                Finding(
                    .versionUnsupported, .warning, members: ended.map(\.name),
                    "etcd \(oldest.line) gets no fixes any more, not even for vulnerabilities; "
                        + "\(supported.newest) is the nearest supported version",
                    remedy: Self.upgrade(to: goal, from: versions, evidence)))
        }
        let severities = defective.flatMap { one in one.defects.compactMap { Self.severity(of: $0, in: one.version) } }
        if let severity = severities.max(), let first = defective.first {
            let names = members.filter { member in defective.contains { $0.version == member.version } }.map(\.name)
            let list: Remedy =
                evidence.cluster.map { "\($0.metadata.command("advisories \($0.metadata.name)"))" }
                ?? "`lodestone advisories \(shell: first.version)`"
            var finding: Finding = Finding(
                .versionDefective, severity, members: names, defective.map(Self.problem).joined(separator: " "),
                remedy: "\(Self.upgrade(to: goal, from: versions, evidence)) To read about all defects, run \(list).")
            finding.advisories = Set(defective.flatMap(\.defects).map(\.advisory.id)).sorted()
            findings.append(finding)
        }
        return CheckOpinion(known.map { Self.describe($0, $1) }.joined(separator: "; "), findings)
    }

    /// The remedy that upgrades to a version.
    ///
    /// If that is not installed, an installed one that has no finding takes its place, or else the remedy adds it.
    private static func upgrade(to wanted: EtcdVersion, from running: [EtcdVersion], _ evidence: CheckupEvidence)
        -> Remedy
    {
        guard let installed = evidence.installedVersions, !installed.contains(wanted), let newest = running.max()
        else { return evidence.remedies.upgrade(to: wanted) }
        let use = evidence.advisoryUse
        let sound = installed.filter { version in
            version > newest && version.line == wanted.line
                && AdvisoryTable.defects(of: version, in: use).allSatisfy { severity(of: $0, in: version) == nil }
        }
        if let best = sound.max() { return evidence.remedies.upgrade(to: best) }
        let architectures = evidence.architectures.isEmpty ? ["amd64"] : evidence.architectures
        return evidence.remedies.upgrade(
            to: wanted, after: ReleaseLine.additions(of: wanted.description, for: architectures))
    }

    /// The newest release of the next minor version; etcd cannot skip one.
    private static func step(from version: EtcdVersion) -> EtcdVersion {
        let next = EtcdVersion(version.major, version.minor + 1, 0)
        return ReleaseLine.of(next)?.newest ?? next
    }

    /// Whether a defect is grave, and a newer release of the same minor version fixes it.
    private static func isGrave(_ advisory: Advisory, in version: EtcdVersion) -> Bool {
        (advisory.severity == .critical || advisory.severity == .high && grave.contains(advisory.kind))
            && advisory.releases(around: version)?.fixed != nil
    }

    /// The severity of the finding about a defect; nil if it is none.
    private static func severity(of defect: Defect, in version: EtcdVersion) -> Severity? {
        let advisory = defect.advisory
        if isGrave(advisory, in: version) { return defect.isCertain ? .warning : .info }
        let isOpen = advisory.severity == .high && advisory.kind == "security" && defect.isCertain
        return isOpen && advisory.releases(around: version)?.fixed != nil ? .info : nil
    }

    /// The names of the defects of a version, and the summary of the one that matters most.
    private static func problem(_ version: EtcdVersion, _ defects: [Defect]) -> String {
        guard let worst = defects.first(where: { severity(of: $0, in: version) == .warning }) ?? defects.first else {
            return ""
        }
        let others = defects.map(\.advisory.id).filter { $0 != worst.advisory.id }
        return "etcd \(version) has the defect \(worst.advisory.id), which a newer patch release fixes: "
            + worst.advisory.summary + (others.isEmpty ? "" : " It also has \(others.listed).")
    }

    /// A version with the end of its support and its defects.
    private static func describe(_ version: EtcdVersion, _ defects: [Defect]) -> String {
        guard let line = ReleaseLine.of(version) else { return "etcd \(version)" }
        var text = "etcd \(version)" + (line.isSupported ? "" : " gets no fixes any more")
        guard version < line.newest else { return text }
        if line.isSupported { text += "; \(line.newest) is the newest \(version.line)" }
        text += "; \(defects.count) known defects may matter"
        let possible = defects.filter { !$0.isCertain && isGrave($0.advisory, in: version) }.map(\.advisory.id)
        return possible.isEmpty ? text : "\(text), above all \(possible.listed)"
    }
}
