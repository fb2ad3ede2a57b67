import Glibc
import Model
import NodeReading
import System
import Transport

/// The programs of the etcd member that runs on this machine, also in a container, as a release archive.
struct NodeRelease {
    private let process: EtcdProcess

    /// Finds the process that serves a data directory.

    init(serving dataDirectory: String) throws(CommandFailure) {
        guard let found = EtcdProcess.all(in: NodeFiles()).first(where: { $0.serves(dataDirectory) }) else {
            throw CommandFailure("no process named etcd that you may read uses \(dataDirectory.inert)")
        }
        process = found
    }

    /// Packs etcd and the tools beside it; the controller checks that it has this version.
    ///
    /// The same programs give the same bytes, so a restored controller accepts them for its record of the release.
    func archive(version: String) throws -> [UInt8] {
        let (link, limit): (String, Int) = ("\(process.directory)/exe", Int(EtcdRelease.sizeLimit.bytes))
        let server: [UInt8] = try Files.read(link, limit: limit)
        var programs: [(path: String, bytes: [UInt8])] = [("etcd", server)]
        let folder: String = "\(process.directory)/root" + File.parent(File.target(ofLink: link) ?? "/")
        for name in ["etcdctl", "etcdutl"] {
            // A link in a container would lead to a file of the node.
            if let bytes = try? File.read("\(folder)/\(name)", flags: O_NOFOLLOW, upTo: limit) {
                programs.append((name, bytes))
            }
        }
        guard let architecture = EtcdReleaseSpec.architecture(ofProgram: server) else {
            throw CommandFailure("etcd has no releases for the processor of this machine")
        }
        let writer: TarWriter = TarWriter(
            directory: "etcd-v\(version)-linux-\(architecture)", time: Timestamp(secondsSinceEpoch: 0))
        guard let archive = Gzip.file(of: writer.archive(of: programs)) else {
            throw CommandFailure("too little memory is free to compress the programs")
        }
        return archive
    }
}
