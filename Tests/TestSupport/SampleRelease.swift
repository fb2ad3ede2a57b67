import Crypto
import Transport

/// A small archive in the layout of etcd's releases, for an architecture whose programs no test machine starts.
public struct SampleRelease: Sendable {
    /// A file, directory or link, with the type letter of tar.
    public struct Entry: Sendable {
        /// The path, of at most 100 bytes.
        public var path: String
        var type: Character
        var link: String
        var content: [UInt8]

        public init(_ path: String, type: Character = "0", link: String = "", content: [UInt8] = []) {
            (self.path, self.type, self.link, self.content) = (path, type, link, content)
        }
    }

    /// The folder of the default release.
    public static let folder = "etcd-v3.5.30-linux-s390x"
    /// The start of a program for s390x, and some more bytes.
    public static let program = Array("\u{7F}ELF".utf8) + [UInt8](repeating: 0, count: 15) + [22] + [UInt8](0...255)

    public var entries: [Entry]

    /// Creates a sound archive, with more entries at its end.
    public init(folder: String = Self.folder, program: [UInt8] = Self.program, adding more: [Entry] = []) {
        entries =
            [
                Entry("\(folder)/", type: "5"),
                Entry("\(folder)/Documentation/README.md", type: "2", link: "../README.md"),
            ]
            + ["etcd", "etcdctl", "etcdutl"].map { Entry("\(folder)/\($0)", content: program) } + more
    }

    /// The archive before its compression.
    public var tar: [UInt8] {
        var tar: [UInt8] = []
        for entry in entries {
            var header = [UInt8](repeating: 0, count: 512)
            func put(_ text: String, at offset: Int) {
                header.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8)
            }
            put(entry.path, at: 0)
            put(String(entry.content.count, radix: 8), at: 124)
            put("        \(entry.type)\(entry.link)", at: 148)
            put("ustar  ", at: 257)
            put(String(header.reduce(0) { $0 + Int($1) }, radix: 8) + "\0", at: 148)
            tar += header + entry.content + repeatElement(0, count: -entry.content.count & 511)
        }
        return tar + repeatElement(0, count: 1024)
    }

    /// The content of the file `.tar.gz`.
    public var bytes: [UInt8] { Self.compressed(tar) }

    /// The SHA-256 of that file.
    public var sha256: String { Hex.encode(SHA256.hash(bytes)) }

    /// The gzip form of some bytes.
    public static func compressed(_ bytes: [UInt8]) -> [UInt8] { Gzip.file(of: bytes) ?? [] }
}
