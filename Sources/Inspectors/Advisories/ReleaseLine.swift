public import Model

/// A minor version of etcd and its releases, as of December 2026.
public struct ReleaseLine: Sendable, Equatable {
    public let newest: EtcdVersion
    /// Whether it still gets fixes.
    public let isSupported: Bool
    /// The oldest release that all members must run before they get the next minor version.
    public let leastForNext: EtcdVersion

    /// All minor versions that are known.
    public static let all: [ReleaseLine] = [
        ReleaseLine(newest: EtcdVersion(3, 3, 27), isSupported: false, leastForNext: EtcdVersion(3, 3, 0)),
        ReleaseLine(newest: EtcdVersion(3, 4, 45), isSupported: false, leastForNext: EtcdVersion(3, 4, 0)),
        // Before 3.5.26, removed members can return with 3.6, and promoted ones can lose their vote.
        ReleaseLine(newest: EtcdVersion(3, 5, 37), isSupported: true, leastForNext: EtcdVersion(3, 5, 26)),
        ReleaseLine(newest: EtcdVersion(3, 6, 18), isSupported: true, leastForNext: EtcdVersion(3, 6, 11)),
        ReleaseLine(newest: EtcdVersion(3, 7, 5), isSupported: true, leastForNext: EtcdVersion(3, 7, 0)),
    ]

    /// The nearest minor version that gets fixes, for a release that gets none; nil if the release gets them.
    public static func supported(after version: EtcdVersion) -> ReleaseLine? {
        guard of(version)?.isSupported != true else { return nil }
        return all.first { $0.isSupported && $0.newest > version }
    }

    /// The commands that add the official archives of a release to the controller.
    static func additions(of version: String, for architectures: [String]) -> [ShellCommand] {
        let place = "https://github.com/etcd-io/etcd/releases/download/v\(version)"
        return architectures.map {
            "lodestone etcd add \(shell: place)/etcd-v\(shell: version)-linux-\(shell: $0).tar.gz --sums \(shell: place)/SHA256SUMS"
        }
    }

    /// How to add a release if the architecture of the machines is not known.
    package static func addition(of version: String) -> String {
        "for amd64, run \(Remedy(inOrder: additions(of: version, for: ["amd64"])))"
    }

    /// The minor version of a release; nil if it is not known.
    public static func of(_ version: EtcdVersion) -> ReleaseLine? { all.first { $0.newest.line == version.line } }
}
