package import Inspectors
package import Model

/// How a cluster whose members all run one etcd version gets a former version again.
///
/// Where a way exists, `spec.version` is all that must be set.
package enum VersionReturn: Equatable, Sendable {
    /// The members restart with the former version, one after the other.
    case restart
    /// etcd first converts its data to the former minor version.
    case downgrade
    /// Only a backup or a copy of the keys leads back; the text says why.
    case none(String)

    /// The way from the version of all members to a former one.
    package static func of(from present: EtcdVersion, to former: EtcdVersion) -> VersionReturn {
        guard (former.major, former.minor) < (present.major, present.minor) else { return .restart }
        guard let line = lineBelow(present), line.newest.line == former.line else {
            return .none("etcd \(former) cannot read the data of etcd \(present), which all members run")
        }
        // During the downgrade both versions run together, as during an upgrade.
        guard former >= line.leastForNext else {
            return .none(
                "etcd \(former) cannot run beside etcd \(present), which all members run; downgrade to etcd "
                    + "\(line.leastForNext) or a later release of \(former.line)")
        }
        return .downgrade
    }

    /// The minor version to which etcd converts the data of a version; nil before 3.6, and for an unknown version.
    package static func lineBelow(_ version: EtcdVersion) -> ReleaseLine? {
        guard version >= EtcdVersion(3, 6, 0), ReleaseLine.of(version) != nil else { return nil }
        return ReleaseLine.of(EtcdVersion(version.major, version.minor - 1, 0))
    }

    /// Whether setting `spec.version` leads back.
    package var exists: Bool { self == .restart || self == .downgrade }
}
