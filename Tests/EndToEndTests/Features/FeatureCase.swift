import Glibc
import TestSupport
import Testing

/// One combination of features.
///
/// A new feature adds a value to a dimension, and a row to `fixed`.
struct FeatureCase: Hashable, Sendable, CustomTestStringConvertible {
    enum Protection: CaseIterable { case open, tls, users, both }
    enum Provider: CaseIterable { case local, hosts, pods, imported }
    enum Beside: CaseIterable { case nothing, changeLog, standby, trialRestore, learner }
    enum Route: CaseIterable { case direct, gateway }
    enum Operation: CaseIterable {
        case create, scale, upgrade, changePassword, rotateCertificates, replaceMember, fillQuota, recover, restore
        case migrate, restoreKeys, maintain, migrateAndReturn, rollOutLimits
    }

    let operation: Operation
    let etcd: RealEtcd.Version
    let provider: Provider
    let beside: Beside
    let protection: Protection
    let route: Route

    init(
        _ operation: Operation, _ etcd: RealEtcd.Version, _ provider: Provider, _ beside: Beside,
        _ protection: Protection = .both, through route: Route = .direct
    ) {
        (self.operation, self.etcd, self.provider, self.beside) = (operation, etcd, provider, beside)
        (self.protection, self.route) = (protection, route)
    }

    var testDescription: String { values.joined(separator: ", ") }
    var hasTLS: Bool { [.tls, .both].contains(protection) }
    var hasUsers: Bool { [.users, .both].contains(protection) }

    /// The version that an upgrade leads to.
    var newer: RealEtcd.Version? {
        switch etcd {
        case .v3_4, .v3_5_16: .v3_5_30
        case .v3_6: RealEtcd.isAvailable(.v3_7) ? .v3_7 : nil
        default: nil
        }
    }

    /// The number of members at the start: one, unless a quorum is the subject.
    var size: Int {
        if operation == .rollOutLimits { return isUnnoticed ? 3 : 1 }
        return [.create, .upgrade, .replaceMember, .maintain].contains(operation) ? 3 : 1
    }

    /// Whether no call of a client may fail: the work is planned, and a gateway hides it.
    var isUnnoticed: Bool {
        guard route == .gateway else { return false }
        return switch operation {
        case .create, .scale, .replaceMember, .migrate, .restoreKeys, .maintain, .migrateAndReturn, .rollOutLimits: true
        // The test itself restarts Imported members.
        case .upgrade: provider != .imported
        case .changePassword, .rotateCertificates, .fillQuota, .recover, .restore: false
        }
    }

    /// Whether the product offers this combination.
    var isPossible: Bool {
        if beside == .learner, provider == .imported { return false }
        // Members in Pods always use TLS.
        if provider == .pods, !hasTLS { return false }
        // With TLS, these clusters have an authority whose key the test does not keep.
        if route == .gateway, hasTLS, provider == .imported || operation == .rotateCertificates { return false }
        return switch operation {
        case .scale, .replaceMember, .recover, .rollOutLimits: provider != .imported
        case .changePassword: hasUsers
        case .rotateCertificates: hasTLS
        case .upgrade: newer != nil
        case .create, .fillQuota, .restore, .migrate, .restoreKeys, .maintain, .migrateAndReturn: true
        }
    }

    private var values: [String] {
        ["\(operation)", "\(etcd)", "\(provider)", "\(beside)", "\(protection)", "\(route)"]
    }

    /// Each two of the values.
    var pairs: Set<[String]> {
        let values = values
        return Set(values.indices.flatMap { first in values.dropFirst(first + 1).map { [values[first], $0] } })
    }

    /// The cases of every run: each value of each dimension meets TLS and users together.
    static let fixed: [FeatureCase] = [
        FeatureCase(.rotateCertificates, .v3_5_30, .local, .standby),
        FeatureCase(.upgrade, .v3_4, .local, .changeLog),
        FeatureCase(.replaceMember, .v3_4, .local, .learner),
        FeatureCase(.create, .v3_5_16, .hosts, .trialRestore),
        FeatureCase(.scale, .v3_5_16, .hosts, .changeLog),
        FeatureCase(.rollOutLimits, .v3_5_30, .hosts, .learner),
        FeatureCase(.changePassword, .v3_5_30, .imported, .standby),
        FeatureCase(.fillQuota, .v3_5_30, .local, .standby),
        FeatureCase(.recover, .v3_5_30, .local, .nothing, through: .gateway),
        FeatureCase(.restore, .v3_4, .imported, .trialRestore),
        FeatureCase(.migrate, .v3_5_30, .local, .changeLog),
        FeatureCase(.restoreKeys, .v3_5_30, .imported, .nothing),
        FeatureCase(.maintain, .v3_5_30, .local, .nothing, through: .gateway),
        FeatureCase(.migrateAndReturn, .v3_5_30, .local, .nothing, through: .gateway),
        FeatureCase(.recover, .v3_5_30, .pods, .nothing),
    ]

    /// All combinations that are possible with these versions.
    static func all(_ versions: [RealEtcd.Version]) -> [FeatureCase] {
        Operation.allCases.flatMap { operation in
            versions.flatMap { etcd in
                Provider.allCases.flatMap { provider in
                    Beside.allCases.flatMap { beside in
                        Protection.allCases.flatMap { protection in
                            Route.allCases.map {
                                FeatureCase(operation, etcd, provider, beside, protection, through: $0)
                            }
                        }
                    }
                }
            }
        }.filter(\.isPossible)
    }

    /// The fixed cases, and as many of the candidates as are needed for all their pairs.
    static func allPairs(of candidates: [FeatureCase]) -> [FeatureCase] {
        let candidates = candidates.map { (case: $0, pairs: $0.pairs) }
        var chosen = fixed
        var missing = Set(candidates.flatMap(\.pairs)).subtracting(fixed.flatMap(\.pairs))
        while !missing.isEmpty {
            let gains = candidates.map { $0.pairs.count(where: missing.contains) }
            guard let best = gains.indices.max(by: { gains[$0] < gains[$1] }) else { break }
            chosen.append(candidates[best].case)
            missing.subtract(candidates[best].pairs)
        }
        return chosen
    }

    /// One fixed case for each operation, with each of these versions instead of its own.
    static func eachOperation(with versions: [RealEtcd.Version]) -> [FeatureCase] {
        Operation.allCases.compactMap { operation in fixed.first { $0.operation == operation } }.flatMap { one in
            versions.map {
                FeatureCase(one.operation, $0, one.provider, one.beside, one.protection, through: one.route)
            }
        }.filter(\.isPossible)
    }

    /// The cases of this run.
    ///
    /// `LODESTONE_FEATURES=recover,hosts` keeps those that have all these values. `LODESTONE_FEATURES_ETCD=3.6,3.7`
    /// runs each operation once with each of these versions, and fails if one is missing.
    static let chosen: [FeatureCase] = {
        func list(_ name: String) -> [Substring] {
            getenv(name).map { String(cString: $0).split(separator: ",") } ?? []
        }
        let versions = list("LODESTONE_FEATURES_ETCD").map { name in
            guard let version = RealEtcd.Version(rawValue: String(name)), RealEtcd.isAvailable(version) else {
                fatalError("LODESTONE_FEATURES_ETCD: etcd \(name) is not installed")
            }
            return version
        }
        let cases =
            !versions.isEmpty
            ? eachOperation(with: versions) : Soak.isLong ? allPairs(of: all(RealEtcd.availableReleases)) : fixed
        let wanted = list("LODESTONE_FEATURES")
        return cases.filter { one in
            RealEtcd.isAvailable(one.etcd) && wanted.allSatisfy { one.testDescription.contains($0) }
        }
    }()
}
