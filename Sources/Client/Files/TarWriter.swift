import Model

/// Writes one directory in the format ustar (POSIX.1-1988); only the owner can read the files.
///
/// We do not use libarchive. In Debian 12 its tar writer needs libxml2 also when it is linked statically, and the
/// shared library loads 36 MB of ICU, which adds 2 ms to each start.
struct TarWriter {
    let directory: String
    let time: Timestamp

    func archive(of files: [(path: String, bytes: [UInt8])]) -> [UInt8] {
        var tar: [UInt8] = header(of: directory, size: nil)
        for (path, bytes) in files {
            tar += header(of: "\(directory)/\(path)", size: bytes.count)
            tar += bytes
            tar += repeatElement(0, count: (512 - bytes.count % 512) % 512)
        }
        return tar + repeatElement(0, count: 1024)
    }

    /// The header of a file, or of a directory if `size` is nil.
    ///
    /// The last part of the path has at most 100 bytes, and the rest 155.
    private func header(of path: String, size: Int?) -> [UInt8] {
        var header = [UInt8](repeating: 0, count: 512)
        func put(_ text: some StringProtocol, at offset: Int, width: Int) {
            let bytes = text.utf8.prefix(width)
            header.replaceSubrange(offset..<offset + bytes.count, with: bytes)
        }
        func put(_ number: Int, at offset: Int, digits: Int) {
            put(
                (String(repeating: "0", count: digits) + String(number, radix: 8)).suffix(digits), at: offset,
                width: digits)
        }
        let parts = path.split(separator: "/")
        put(parts.last ?? "", at: 0, width: 100)
        put(size == nil ? 0o700 : 0o600, at: 100, digits: 7)
        put(0, at: 108, digits: 7)
        put(0, at: 116, digits: 7)
        put(size ?? 0, at: 124, digits: 11)
        put(Int(max(time.secondsSinceEpoch, 0)), at: 136, digits: 11)
        // The checksum counts its own field as spaces.
        put(String(repeating: " ", count: 8), at: 148, width: 8)
        put(size == nil ? "5" : "0", at: 156, width: 1)
        put("ustar\u{0}00", at: 257, width: 8)
        put(parts.dropLast().joined(separator: "/"), at: 345, width: 155)
        put(header.reduce(0) { $0 + Int($1) }, at: 148, digits: 6)
        header[154] = 0
        return header
    }
}
