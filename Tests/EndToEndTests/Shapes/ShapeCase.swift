import Glibc
import TestSupport
import Testing

/// The shapes that one cluster gets, and its version of etcd.
struct ShapeCase: Sendable, CustomTestStringConvertible {
    var shapes: [DataShape]
    var version: RealEtcd.Version

    var testDescription: String { shapes.map { "\($0.kind) \($0.size)" }.joined(separator: ", ") + " on \(version)" }

    /// The cases of this run.
    ///
    /// `LODESTONE_SHAPES` chooses others by words with commas between them: kinds of shapes, a size (`small`, `large` or
    /// a number) and versions of etcd, such as `hugeDeletion,large,3.6`.
    static func chosen() throws -> [ShapeCase] {
        if let words = getenv("LODESTONE_SHAPES") {
            return try cases(of: String(cString: words).split(separator: ",").map(String.init))
        }
        guard Soak.isLong else { return shared }
        let others = RealEtcd.availableReleases.filter { $0 != .v3_5_30 }
        return try cases(of: ["large", "3.5.30"]) + cases(of: ["hugeDeletion", "large"] + others.map(\.rawValue))
    }

    /// Small shapes share a cluster, which costs more than their data.
    ///
    /// The churn comes first, so that its compactions leave the history of the others.
    private static var shared: [ShapeCase] {
        let groups: [[DataShape.Kind]] = [
            [.tinyKeys, .largestValues, .hotKey, .leases], [.churn, .longKeys, .hugeDeletion],
        ]
        return groups.map { ShapeCase(shapes: $0.map { DataShape($0, size: $0.sizes.small) }, version: .v3_4) }
    }

    private static func cases(of words: [String]) throws -> [ShapeCase] {
        let kinds = words.compactMap(DataShape.Kind.init(rawValue:))
        let versions = words.compactMap(RealEtcd.Version.init(rawValue:))
        let sizes = words.filter { ["small", "large"].contains($0) || Int($0) ?? 0 >= 2 }
        guard kinds.count + versions.count + sizes.count == words.count, sizes.count <= 1 else {
            throw TestSupportError(
                "LODESTONE_SHAPES: use at most one size, any of \(RealEtcd.Version.allCases.map(\.rawValue)), and any of "
                    + "\(DataShape.Kind.allCases.map(\.rawValue))")
        }
        return (kinds.isEmpty ? DataShape.Kind.allCases : kinds).flatMap { kind in
            let size = sizes.first.flatMap { Int($0) } ?? (sizes == ["large"] ? kind.sizes.large : kind.sizes.small)
            return (versions.isEmpty ? [.v3_4] : versions).map {
                ShapeCase(shapes: [DataShape(kind, size: size)], version: $0)
            }
        }
    }

    /// The quota of the cluster in bytes; nil for etcd's default.
    var quota: Int? { shapes.compactMap(\.quota).min() }

    /// The `--max-request-bytes` of the cluster; nil for etcd's default.
    var requestSize: Int? { shapes.map(\.requestSize).filter { $0 != DataShape.usualRequestSize }.max() }

    /// The memory in bytes that the controller may need.
    var memoryLimit: Int { 300 << 20 + 2 * (shapes.map(\.largestRevision).max() ?? 0) }

    /// How long a command may take.
    var timeout: Duration { .seconds(shapes.allSatisfy { $0.size <= $0.kind.sizes.small } ? 120 : 900) }
}
