import Glibc

/// An error when reading or writing a file.
public struct FileError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The path, as the user gave it.
    public let path: String
    /// The reason as a part of a sentence, such as "permission denied".
    public let reason: String

    package init(_ path: String, _ reason: String) {
        self.path = path
        self.reason = reason
    }

    package init(_ path: String, errno code: CInt) {
        let refusal: String? = code == ELOOP ? LinkGuard.refusal(at: path) : nil
        self.init(path, refusal ?? SystemError.text(code).lowercased())
    }

    public var description: String { "\(path): \(reason)" }
}

extension FileError: SystemFailure {
    package static func system(call: String, path: String, code: Int32) -> FileError { FileError(path, errno: code) }
}

/// Reads whole files.
package enum InputFile {
    /// Reads the bytes of a file that the user has named, through any link.
    ///
    /// - Throws: `FileError` if the file cannot be read or has more than `limit` bytes.
    package static func read(_ path: String, limit: Int) throws(FileError) -> [UInt8] {
        let descriptor: Int32 = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(path, errno: errno) }
        defer { close(descriptor) }
        return try read(descriptor: descriptor, named: path, limit: limit)
    }

    /// Reads the bytes of a file that the program has found by itself, by the rule of ``LinkGuard``.
    package static func readFound(_ path: String, limit: Int) throws(FileError) -> [UInt8] {
        let descriptor: Int32 = try Files<FileError>.open(path, O_RDONLY)
        defer { close(descriptor) }
        return try read(descriptor: descriptor, named: path, limit: limit)
    }

    /// Reads all bytes of a descriptor.
    ///
    /// - Throws: `FileError` if reading fails or gives more than `limit` bytes.
    package static func read(descriptor: CInt, named name: String, limit: Int) throws(FileError) -> [UInt8] {
        let bytes = try Files<FileError>.read(descriptor, name, upTo: limit < .max ? limit + 1 : limit)
        guard bytes.count <= limit else { throw FileError(name, "is larger than \(limit >> 20) MiB") }
        return bytes
    }

    package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    /// The names of the files in a directory, sorted, without hidden files.
    package static func names(in path: String) throws(FileError) -> [String] {
        try Files<FileError>.entries(of: path).filter { !$0.hasPrefix(".") }.sorted()
    }
}
