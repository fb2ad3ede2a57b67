import Glibc
import Model
import System
internal import Threads

/// The releases of etcd that a host has fetched from the controller.
///
/// Each is a directory `.releases/VERSION` below the data root, with the programs and the file `sha256`. One rename
/// makes it appear, so a member never starts with a part of a program.
struct FetchedReleases: ReleaseReceiver {
    let directory: String
    private let incoming: ArchiveFiles
    private let turns: Limiter = Limiter(limit: 1)

    init(below root: MemberDirectory) {
        directory = "\(root.path)/.releases"
        incoming = ArchiveFiles(in: "\(directory)/.incoming")
    }

    /// The checksum of each release's archive, by version.
    func all() throws(NodeError) -> [String: String] {
        var found: [String: String] = [:]
        for version in try LocalFiles.names(in: directory) ?? [] where EtcdVersion(version) != nil {
            // A directory without a checksum belongs to no archive, so the controller removes it.
            let checksum = try? LocalFiles.read("\(directory)/\(version)/sha256", upTo: 64)
            found[version] = String(decoding: checksum ?? [], as: UTF8.self)
        }
        return found
    }

    /// Stores a piece of an archive, and returns the number of bytes that have arrived.
    func receive(_ bytes: [UInt8], at offset: Int64, named sha256: String) async throws -> Int64 {
        try await BlockingTask.run {
            if bytes.isEmpty { try incoming.removeOldDrafts() }
            return try incoming.append(bytes, at: offset, to: sha256)
        }
    }

    /// Checks the archive that has arrived, and installs its programs; the archive is removed in any case.
    func install(_ release: EtcdReleaseSpec) async throws {
        try await turns.run {
            try await BlockingTask.run {
                defer { incoming.discardDraft(release.sha256) }
                let (place, unpacked) = (try path(of: release.version), try incoming.workplace(release.sha256))
                // The call is repeated if its answer was lost.
                let archive = try incoming.draft(release.sha256)
                if LocalFiles.size(archive.path) == nil, try all()[release.version] == release.sha256 { return }
                let found = try archive.unpack(into: unpacked)
                guard found.version == release.version, found.architecture == ReleaseArchive.ownArchitecture else {
                    throw ReleaseProblem(
                        "it contains etcd \(found.version) for \(found.architecture), but the machine needs "
                            + "\(release.version) for \(ReleaseArchive.ownArchitecture)")
                }
                try LocalFiles.replace("\(unpacked)/sha256", with: Array("\(release.sha256)\n".utf8))
                try LocalFiles.removeTree(place)
                try LocalFiles.rename(unpacked, to: place)
            }
        }
    }

    /// Removes the programs of a release, unless a process runs its `etcd`.
    func remove(_ version: String) async throws {
        try await turns.run {
            try await BlockingTask.run {
                let place = try path(of: version)
                // Linux does not let anybody write a program that runs, such as that of a member without a record.
                let descriptor = open("\(place)/etcd", O_WRONLY | O_CLOEXEC)
                guard descriptor >= 0 || errno != ETXTBSY else { return }
                if descriptor >= 0 { close(descriptor) }
                // Without `etcd`, the rest is no installed version any more.
                try LocalFiles.removeTree("\(place)/etcd")
                try LocalFiles.removeTree(place)
            }
        }
    }

    private func path(of version: String) throws(ReleaseProblem) -> String {
        guard EtcdVersion(version)?.description == version else {
            throw ReleaseProblem("\"\(version.inert)\" is no version of etcd")
        }
        return "\(directory)/\(version)"
    }
}
