import Glibc
import Model
import System

/// An error when reading or writing a file.
public struct FileError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The path, as the user gave it.
    public let path: String
    /// The reason as a part of a sentence, such as "permission denied".
    public let reason: String

    init(_ path: String, _ reason: String) {
        self.path = path
        self.reason = reason
    }

    init(_ path: String, errno code: CInt) {
        self.init(path, SystemError.text(code).lowercased())
    }

    public var description: String { "\(path): \(reason)" }
}

extension FileError: SystemFailure {
    package static func system(call: String, path: String, code: Int32) -> FileError { FileError(path, errno: code) }
}

/// Reads whole files.
enum InputFile {
    /// Reads the bytes of a file.
    ///
    /// - Throws: `FileError` if the file cannot be read or has more than `limit` bytes.
    static func read(_ path: String, limit: Int) throws(FileError) -> [UInt8] {
        let descriptor = try Files<FileError>.open(path, O_RDONLY)
        defer { close(descriptor) }
        return try read(descriptor: descriptor, named: path, limit: limit)
    }

    /// Reads all bytes of a descriptor.
    ///
    /// - Throws: `FileError` if reading fails or gives more than `limit` bytes.
    static func read(descriptor: CInt, named name: String, limit: Int) throws(FileError) -> [UInt8] {
        let bytes = try Files<FileError>.read(descriptor, name, upTo: limit < .max ? limit + 1 : limit)
        guard bytes.count <= limit else { throw FileError(name, "is larger than \(limit >> 20) MiB") }
        return bytes
    }

    /// Reads the text of a file of at most 1 MiB, without white space at its start and end.
    static func text(_ path: String) throws(FileError) -> String {
        guard let text = String(validating: SavedText.utf8(try read(path, limit: 1 << 20)), as: UTF8.self) else {
            throw FileError(path, "is not UTF-8 text")
        }
        return text.trimmed
    }

    static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    /// The names of the files in a directory, sorted, without hidden files.
    static func names(in path: String) throws(FileError) -> [String] {
        try Files<FileError>.entries(of: path).filter { !$0.hasPrefix(".") }.sorted()
    }
}

extension String {
    /// The text without white space at its start and end.
    var trimmed: String {
        var rest = self[...]
        while rest.first?.isWhitespace == true { rest.removeFirst() }
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return String(rest)
    }
}
