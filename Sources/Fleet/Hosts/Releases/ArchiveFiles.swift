import Glibc
package import Model
import Synchronization
import System

/// A directory in which release archives arrive piece by piece, named by their checksums.
package final class ArchiveFiles: Sendable {
    /// The size of the pieces; the API takes 3 MiB in one request.
    package static let pieceSize: Int = 2 << 20
    /// How long an interrupted transfer can be continued.
    private static let draftLife: Duration = .seconds(3600)
    private static let ending: String = ".tar.gz"

    private let directory: String
    private let appending: Mutex<Void> = Mutex(())

    package init(in directory: String) { self.directory = directory }

    /// The archive that is arriving.
    package func draft(_ sha256: String) throws(ReleaseProblem) -> ReleaseArchive {
        ReleaseArchive(path: try path(sha256, ".part"), sha256: sha256)
    }

    /// A directory for the programs of an archive while they are checked.
    package func workplace(_ sha256: String) throws(ReleaseProblem) -> String { try path(sha256, ".unpacked") }

    /// Adds a piece if it begins where the draft ends, and returns the size of the draft.
    ///
    /// - Throws: `ReleaseProblem` above the size limit, which also removes the draft; `NodeError`.
    package func append(_ bytes: [UInt8], at offset: Int64, to sha256: String) throws -> Int64 {
        let path = try draft(sha256).path
        return try appending.withLock { _ in
            // A link in the place of a draft is not followed, also if it belongs to root.
            if LocalFiles.target(ofLink: path) != nil { try LocalFiles.removeTree(path) }
            let present = Int64(LocalFiles.size(path) ?? 0)
            guard offset == present, !bytes.isEmpty else { return present }
            guard present + Int64(bytes.count) <= EtcdRelease.sizeLimit.bytes else {
                try LocalFiles.removeTree(path)
                throw ReleaseProblem("it is larger than \(EtcdRelease.sizeLimit.rounded)")
            }
            try LocalFiles.makeDirectory(directory)
            try LocalFiles.append(bytes, to: path)
            return present + Int64(bytes.count)
        }
    }

    /// Keeps a draft that was verified.
    package func keep(_ sha256: String) throws {
        try LocalFiles.sync(try draft(sha256).path)
        try LocalFiles.rename(try draft(sha256).path, to: try path(sha256, Self.ending))
    }

    /// Removes the draft and the unpacked programs; what remains after an error is removed later.
    package func discardDraft(_ sha256: String) {
        for ending in [".part", ".unpacked"] { try? LocalFiles.removeTree(try path(sha256, ending)) }
    }

    /// The archive that is kept; nil if there is none.
    package func kept(_ sha256: String) -> ReleaseArchive? {
        guard let path = try? path(sha256, Self.ending), LocalFiles.size(path) != nil else { return nil }
        return ReleaseArchive(path: path, sha256: sha256)
    }

    /// A piece of an archive that is kept: empty at its end, and nil if there is no such archive.
    package func piece(of sha256: String, from offset: Int64) throws -> [UInt8]? {
        guard let archive = kept(sha256), let size = LocalFiles.size(archive.path) else { return nil }
        guard offset < size else { return [] }
        return try LocalFiles.read(archive.path, flags: O_NOFOLLOW, from: Int(offset), upTo: Self.pieceSize)
    }

    package func checksums() throws -> [String] {
        (try LocalFiles.names(in: directory) ?? []).filter { $0.hasSuffix(Self.ending) }
            .map { String($0.dropLast(Self.ending.count)) }.filter(EtcdReleaseSpec.isChecksum)
    }

    package func remove(_ sha256: String) throws { try LocalFiles.removeTree(try path(sha256, Self.ending)) }

    /// Removes what interrupted transfers have left.
    package func removeOldDrafts(at now: Timestamp = .now) throws {
        for name in try LocalFiles.names(in: directory) ?? [] where !name.hasSuffix(Self.ending) {
            guard let time = LocalFiles.modified("\(directory)/\(name)"), now - time > Self.draftLife else { continue }
            discardDraft(String(name.prefix(64)))
        }
    }

    private func path(_ sha256: String, _ ending: String) throws(ReleaseProblem) -> String {
        guard EtcdReleaseSpec.isChecksum(sha256) else {
            throw ReleaseProblem("its name must be its SHA-256, as 64 lower-case hexadecimal digits")
        }
        return "\(directory)/\(sha256)\(ending)"
    }
}
