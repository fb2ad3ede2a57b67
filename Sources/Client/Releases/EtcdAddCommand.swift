import Crypto
import Inspectors
import Model

/// `lodestone etcd add`: gives the controller a release archive of etcd.
struct EtcdAddCommand: Command {
    var archive: String = ""
    var sha256: String?
    var sums: String?
    var isDryRun: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    /// The API takes 3 MiB in one request.
    private static let pieceSize: Int = 2 << 20

    static let name: String = "etcd add"
    static let summary: String = "Add a release of etcd, which machines then fetch from the controller"
    static let discussion: String = """
        The archive is an official one for Linux, such as etcd-v3.5.30-linux-amd64.tar.gz, of at most 256 MiB. This
        command reads or downloads it and compares its SHA-256, so neither the controller nor the machines need the
        internet. Downloads use https_proxy and no_proxy. Add one archive for each architecture of your machines.

        The controller keeps the archive, and several controllers copy it from each other. A machine fetches it when a
        member needs the version, and checks it again. A version that is installed on a machine is used instead. A
        refused archive changes nothing. Only administrators can add releases, because every machine runs their programs.
        """
    static let operands: [Operand<EtcdAddCommand>] = [
        Operand("FILE|URL", \.archive, "The archive, or its http or https URL at GitHub or at a mirror")
    ]
    static let options: [CommandOption<EtcdAddCommand>] =
        [
            CommandOption("sha256", \.sha256, placeholder: "CHECKSUM", "SHA-256 that the archive must have"),
            CommandOption(
                "sums", \.sums, placeholder: "FILE",
                "File SHA256SUMS of the release, or its https URL; instead of --sha256"),
            CommandOption("dry-run", \.isDryRun, "Read the archive and compare its SHA-256, but do not send it"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone etcd add etcd-v3.5.30-linux-amd64.tar.gz --sums SHA256SUMS", "Add a downloaded release."),
        CommandExample(
            "lodestone etcd add https://mirror.example/etcd-v3.5.30-linux-arm64.tar.gz --sums SHA256SUMS",
            "Download a release from a mirror, and check it against the official checksums."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? {
        if let version = EtcdVersion(String(archive.trimmingPrefix("v"))), archive.hasSuffix(version.description),
            sums == nil, sha256 == nil
        {
            return "give the archive of the release, not its version: \(ReleaseLine.addition(of: version.description))"
        }
        guard (sha256 == nil) != (sums == nil) else {
            return "give either --sha256 CHECKSUM or --sums SHA256SUMS; the page of the release has that file"
        }
        guard let sha256, ChecksumList.checksum(sha256) == nil else { return nil }
        return "--sha256 must be 64 hexadecimal digits; for a file with checksums, use --sums"
    }

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.forBackups.connect(in: session).client
        // A user without the right learns it before the download.
        _ = try await client.releaseArchives()
        let (bytes, checksum) = try await verifiedArchive(in: session)
        guard !isDryRun else {
            session.result?.add(["sha256": .string(checksum), "size": .integer(Int64(bytes.count))])
            try session.console.print(
                "the archive with the SHA-256 \(checksum) would be sent to the controller (dry run)")
            return .success
        }
        let answer: Value = try await Self.send(bytes, checksum: checksum, with: client)
        let release = try EtcdRelease(answer: answer["release"] ?? .null)
        session.result?.add(release.document)
        let (version, architecture) = (release.spec.version, release.spec.architecture)
        let result = answer["new"] == .bool(true) ? "added" : "was added before; its archive is stored again"
        try session.console.print("etcd \(version) for \(architecture) \(result)")
        // The release is added, whether or not the machines can be listed.
        let hosts: [EtcdHost] = (try? await client.records(RecordQuery(EtcdHost.kind, namespace: nil))) ?? []
        for warning in Self.warnings(about: release.spec, on: hosts) { try session.warnOnce(warning) }
        return .success
    }

    /// Sends an archive in pieces, and returns the controller's answer.
    static func send(
        _ bytes: [UInt8], checksum: String, with client: APIClient, below route: String = EtcdRelease.archivesPath
    ) async throws -> Value {
        let path = "\(route)/\(checksum)"
        var (position, setbacks) = (0, 0)
        while position < bytes.count {
            let piece = Array(bytes[position...].prefix(Self.pieceSize))
            let received = try await client.send(piece, at: position, to: path)
            // Another controller of the kubeconfig may answer, or one that has a part from an interrupted attempt.
            if received <= position { setbacks += 1 }
            guard setbacks < 5 else { throw CommandFailure("the controller does not keep the archive; try again") }
            position = received
        }
        return try await client.json("POST", path)
    }

    private func verifiedArchive(in session: Session) async throws -> (bytes: [UInt8], sha256: String) {
        let origin = FileOrigin(place: archive)
        var expected = (all: [sha256.flatMap(ChecksumList.checksum)].compactMap(\.self), isListed: true)
        let list = sums.map { FileOrigin(place: $0, needsEncryption: true) }
        if let list {
            guard let text = String(utf8File: try await list.read(limit: 1 << 20, in: session)) else {
                throw CommandFailure("\(list.shown) is not UTF-8 text; use the file SHA256SUMS of the release")
            }
            expected = ChecksumList(text).checksums(for: origin.name)
            guard !expected.all.isEmpty else {
                throw CommandFailure("\(list.shown) contains no SHA-256; use the file SHA256SUMS of the release")
            }
        }
        let bytes = try await origin.read(limit: Int(EtcdRelease.sizeLimit.bytes), in: session)
        guard !bytes.isEmpty else { throw CommandFailure("\(origin.shown) is empty; nothing was added") }
        let found = Hex.encode(SHA256.hash(bytes))
        guard expected.all.contains(found) else {
            let wanted =
                expected.isListed
                ? "not \(expected.all.joined(separator: " or "))"
                : "and \(list?.shown ?? "") lists neither that checksum nor the name"
            throw CommandFailure(
                "\(origin.shown) has the SHA-256 \(found), \(wanted); nothing was added. The file is incomplete, changed "
                    + "or of another release: download it again")
        }
        return (bytes, found)
    }

    /// Which machines cannot use a release.
    static func warnings(about release: EtcdReleaseSpec, on hosts: [EtcdHost]) -> [String] {
        let lacking = hosts.filter {
            !$0.status.architecture.isEmpty && !$0.status.usableVersions.contains(release.version)
        }
        let groups = Dictionary(grouping: lacking, by: \.status.architecture).filter { $0.key != release.architecture }
        return groups.sorted { $0.key < $1.key }.map { architecture, hosts in
            let names = hosts.map(\.metadata.name).listed(atMost: 5)
            return "these machines need the archive for \(architecture.inert): \(names)"
        }
    }
}

extension [String] {
    /// The first names, and the number of the others.
    func listed(atMost limit: Int) -> String {
        prefix(limit).joined(separator: ", ") + (count > limit ? " and \(count - limit) more" : "")
    }
}
