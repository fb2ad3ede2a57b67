/// An installed etcd binary with its version.
public struct EtcdBinary: Sendable, Hashable {
    /// The absolute path of the program.
    public var path: String
    /// The version that `etcd --version` prints, such as `3.4.23`.
    public var version: String

    public init(path: String, version: String) {
        self.path = path
        self.version = version
    }

    /// Whether the version equals `wanted`, or is a patch version of it if `wanted` is a minor version such as `3.4`.
    func satisfies(_ wanted: String) -> Bool {
        version == wanted || version.hasPrefix("\(wanted).") && wanted.split(separator: ".").count == 2
    }

    /// Whether this version is lower than the version of `other`.
    func precedes(_ other: EtcdBinary) -> Bool {
        Self.numbers(version).lexicographicallyPrecedes(Self.numbers(other.version))
    }

    private static func numbers(_ version: String) -> [Int] {
        version.split { $0 == "." || $0 == "-" || $0 == "+" }.map { Int($0) ?? -1 }
    }
}
