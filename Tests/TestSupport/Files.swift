import Glibc
import System

/// The bytes of a file.
public func readFile(_ path: String) throws -> [UInt8] {
    guard let bytes = try File.read(path) else { throw TestSupportError(call: "open(\(path))", code: ENOENT) }
    return bytes
}

/// The whole of a file as text, or nil when it cannot be read; ill-formed UTF-8 is repaired.
public func readTextFile(_ path: String) -> String? {
    // Unreadable is the meaning of a failure.
    (try? readFile(path)).map { String(decoding: $0, as: UTF8.self) }
}

/// Writes bytes to a file, replacing what it held.
public func writeFile(_ bytes: [UInt8], to path: String, mode: UInt32 = 0o644) throws {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
    guard descriptor >= 0 else { throw TestSupportError(call: "open(\(path))", code: errno) }
    defer { close(descriptor) }
    try File.write(bytes, to: descriptor, path)
}

/// Writes text to a file, replacing what it held.
public func writeTextFile(_ path: String, _ text: String, mode: UInt32 = 0o644) throws {
    try writeFile(Array(text.utf8), to: path, mode: mode)
}

/// The names in a directory, sorted; empty when it cannot be read.
public func directoryEntries(_ path: String) -> [String] { (try? File.names(in: path)) ?? [] }

/// The relative paths of all files below a directory, including hidden ones.
public func filePaths(below root: String) -> [String] {
    directoryEntries(root).flatMap { name in
        File.isDirectory("\(root)/\(name)") ? filePaths(below: "\(root)/\(name)").map { "\(name)/\($0)" } : [name]
    }
}
