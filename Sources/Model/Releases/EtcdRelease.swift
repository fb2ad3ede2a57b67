/// A release archive of etcd that the controllers keep, and that machines fetch when they need it.
public struct EtcdRelease: Resource {
    public static let summary: String =
        "A release archive of etcd that machines fetch from the controller when they need it. `lodestone etcd add` "
        + "stores the archive and creates the record."
    public static let kind: Kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "EtcdRelease", plural: "etcdreleases", shortNames: [],
        isNamespaced: false, hasStatus: false)
    /// The size limit of an archive; official ones have about 25 MiB.
    public static let sizeLimit: ByteCount = ByteCount(256 << 20)
    /// The path of the API at which administrators and controllers send and read archives.
    public static let archivesPath: String = "/etcd-archives"

    /// Standard object metadata; the name is `VERSION-ARCHITECTURE`.
    public var metadata: ObjectMeta = ObjectMeta()
    public var spec: EtcdReleaseSpec = EtcdReleaseSpec()

    public init() {}

    /// Creates the record of an archive.
    public init(_ spec: EtcdReleaseSpec) { (metadata, self.spec) = (ObjectMeta(name: spec.name), spec) }

    public static let fields: [Field<EtcdRelease>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The archive; it cannot change."),
    ]

    public static let columns: [Column<EtcdRelease>] = [
        Column("Version", "The version of etcd.") { record in .string(record.spec.version) },
        Column("Architecture", "The processors that can run it.") { record in .string(record.spec.architecture) },
        Column("Size", "The size of the archive.") { record in .string(record.spec.size.rounded) },
        .age,
        Column("SHA-256", "The checksum of the archive.", wide: true) { record in .string(record.spec.sha256) },
    ]

    /// Checks the version, the architecture and the checksum, which become parts of paths.
    public func validate() -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if EtcdVersion(spec.version)?.description != spec.version {
            problems.append(FieldProblem("spec.version", .invalid, "must be a release such as 3.5.30"))
        }
        if !EtcdReleaseSpec.architectures.contains(spec.architecture) {
            let known = EtcdReleaseSpec.architectures.joined(separator: ", ")
            problems.append(FieldProblem("spec.architecture", .invalid, "must be one of \(known)"))
        }
        if !EtcdReleaseSpec.isChecksum(spec.sha256) {
            problems.append(FieldProblem("spec.sha256", .invalid, "must be 64 lower-case hexadecimal digits"))
        }
        if problems.isEmpty, metadata.name != spec.name {
            problems.append(FieldProblem("metadata.name", .invalid, "must be \"\(spec.name)\""))
        }
        return problems
    }
}

/// What a release archive of etcd contains.
public struct EtcdReleaseSpec: Structure {
    /// The architectures for which etcd has releases, by Go's names.
    public static let architectures: [String] = ["amd64", "arm64", "ppc64le", "s390x"]

    public var version: String = ""
    public var architecture: String = ""
    /// The SHA-256 of the archive in lower-case hexadecimal.
    public var sha256: String = ""
    public var size: ByteCount = ByteCount(0)

    public init() {}

    public init(version: String, architecture: String, sha256: String, size: ByteCount) {
        (self.version, self.architecture, self.sha256, self.size) = (version, architecture, sha256, size)
    }

    public var name: String { "\(version)-\(architecture)" }

    /// The architecture in the ELF header (`e_machine`) of a program; nil for other files and processors.
    package static func architecture(ofProgram head: [UInt8]) -> String? {
        let machines: [[UInt8]: String] = [
            [62, 0]: "amd64", [183, 0]: "arm64", [21, 0]: "ppc64le", [0, 22]: "s390x",
        ]
        return head.starts(with: "\u{7F}ELF".utf8) ? machines[Array(head.dropFirst(18).prefix(2))] : nil
    }

    /// Whether a text is a SHA-256 in lower-case hexadecimal.
    public static func isChecksum(_ text: String) -> Bool {
        text.utf8.count == 64 && text.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    }

    public static let fields: [Field<EtcdReleaseSpec>] = [
        Field("version", \.version, "The version of etcd, such as 3.5.30."),
        Field("architecture", \.architecture, "The processors that can run it: amd64, arm64, ppc64le or s390x."),
        Field("sha256", \.sha256, "The SHA-256 of the archive; each machine verifies it again."),
        Field("size", \.size, "The size of the archive."),
    ]
}

/// Why a release archive cannot be added, kept or installed.
public struct ReleaseProblem: Error, Equatable, CustomStringConvertible {
    /// The problem and its remedy, without a full stop.
    public let description: String

    public init(_ description: String) { self.description = description }
}
