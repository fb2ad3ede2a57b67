import Crypto
import Glibc
package import Model
import System
import Transport

/// A file that should be an official release archive of etcd.
///
/// The controller checks it when it is added, and each host again before it installs the programs.
package struct ReleaseArchive: Sendable {
    /// The architecture of this machine, by Go's name.
    package static var ownArchitecture: String { Architecture.own }

    package let path: String
    /// The checksum that it must have.
    package let sha256: String
    /// The size limit of the content; that of official archives has about 60 MiB.
    var unpackedLimit: Int = 1 << 30

    package init(path: String, sha256: String) { (self.path, self.sha256) = (path, sha256) }

    /// Checks the whole archive and writes its programs into a new directory; it blocks for about a second.
    ///
    /// Nothing is unpacked unless the checksum is right. If this machine can run the programs, `etcd` must report the
    /// version in the name of the folder.
    ///
    /// - Throws: `ReleaseProblem` if the archive is refused, `NodeError`; the caller removes the directory.
    package func unpack(into directory: String) throws -> EtcdReleaseSpec {
        let size = try verify()
        try LocalFiles.removeTree(directory)
        try LocalFiles.makeDirectory(directory)
        let layout = try extract(into: directory)
        try LocalFiles.syncTree(directory)
        if layout.architecture == Self.ownArchitecture { try confirm(layout.version, in: directory) }
        return EtcdReleaseSpec(
            version: layout.version, architecture: layout.architecture, sha256: sha256, size: ByteCount(Int64(size)))
    }

    /// Compares the checksum, and returns the size.
    @discardableResult
    package func verify() throws -> Int {
        var (digest, size) = (SHA256(), 0)
        try read { bytes in
            digest.update(bytes)
            size += bytes.count
        }
        let found = Hex.encode(digest.finalize())
        guard found == sha256 else { throw ReleaseProblem("its SHA-256 is \(found), not \(sha256)") }
        return size
    }

    private func extract(into directory: String) throws -> ReleaseLayout {
        var (tar, layout, unpacked) = (TarReader(), ReleaseLayout(), 0)
        var program: (name: String, descriptor: Int32)?
        defer { if let program { close(program.descriptor) } }
        func take(_ part: TarReader.Part) throws {
            switch part {
            case .entry(let entry):
                if let program { close(program.descriptor) }
                program = nil
                guard let name = try layout.admit(entry) else { return }
                program = (name, try LocalFiles.open("\(directory)/\(name)", O_WRONLY | O_CREAT | O_EXCL, mode: 0o700))
            case .content(let bytes):
                guard let (name, descriptor) = program else { return }
                let missing = ReleaseLayout.headSize - (layout.heads[name]?.count ?? 0)
                layout.heads[name]? += bytes.prefix(missing)
                let code = LocalFiles.write(bytes, to: descriptor)
                guard code == 0 else { throw NodeError.system(call: "write", path: "\(directory)/\(name)", code: code) }
            }
        }
        let inflater = Inflater { [unpackedLimit] bytes in
            unpacked += bytes.count
            guard unpacked <= unpackedLimit else {
                throw ReleaseProblem("its content has more than \(unpackedLimit >> 20) MiB")
            }
            try tar.read(bytes, take)
        }
        guard try LocalFiles.read(path, upTo: 2) == [0x1F, 0x8B] else {
            throw ReleaseProblem("it is no gzip file; a release for Linux ends with .tar.gz")
        }
        do {
            try read(inflater.write)
            try inflater.finish()
        } catch let error as Inflater.Failure {
            throw ReleaseProblem("it is incomplete or damaged (\(error))")
        }
        guard tar.isAtEnd else { throw ReleaseProblem("it is incomplete: its tar archive has no end") }
        try layout.finish()
        return layout
    }

    private func confirm(_ version: String, in directory: String) throws {
        let words: String
        var attempts = 0
        while true {
            do throws(NodeError) {
                words = try Spawn.run("\(directory)/etcd", ["--version"], timeout: .seconds(60)).output
                break
            } catch {
                // A process that another thread starts holds all open files for a moment.
                attempts += 1
                guard case .system(_, _, ETXTBSY) = error, attempts < 100 else { throw error }
                usleep(20_000)
            }
        }
        guard EtcdBinaries.version(in: words) == version else {
            let line = String(words.prefix { !$0.isNewline }.prefix(200)).inert
            throw ReleaseProblem("its folder names etcd \(version), but `etcd --version` prints \"\(line)\"")
        }
    }

    private func read(_ take: (UnsafeRawBufferPointer) throws -> Void) throws {
        let descriptor = try LocalFiles.open(path, O_RDONLY)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 20, alignment: 64)
        defer {
            close(descriptor)
            buffer.deallocate()
        }
        var position = 0
        while case let count = try LocalFiles.read(descriptor, path, into: buffer, at: position), count > 0 {
            try take(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            position += count
        }
    }
}
