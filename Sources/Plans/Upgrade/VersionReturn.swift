import Inspectors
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
        guard present.line == "3.6", former.line == "3.5", let line = ReleaseLine.of(former) else {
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

    /// Whether setting `spec.version` leads back.
    package var exists: Bool { self == .restart || self == .downgrade }
}
