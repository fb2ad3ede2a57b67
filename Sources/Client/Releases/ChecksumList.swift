import Model

/// The checksums in a file such as etcd's `SHA256SUMS`.
///
/// It reads the lines of `sha256sum` in text and binary mode, those of `sha256sum --tag` and of BSD, and a checksum
/// alone. Other lines, such as those of a signature, are ignored.
struct ChecksumList {
    /// The checksums in lower case, with the last parts of their paths.
    private var entries: [(sha256: String, name: String)] = []

    init(_ text: String) {
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.split { $0.isWhitespace || "()=*".contains($0) }
            guard words.first?.hasPrefix("#") == false,
                let index = words.firstIndex(where: { Self.checksum($0) != nil }),
                let sha256 = Self.checksum(words[index])
            else { continue }
            let path = index == words.count - 1 ? words.dropLast().last : words.last
            entries.append((sha256, String(path?.split { $0 == "/" || $0 == "\\" }.last ?? "")))
        }
    }

    /// A checksum as people copy it, also in upper case or after `sha256:`; nil for any other text.
    static func checksum(_ text: some StringProtocol) -> String? {
        let digits = String(String(text).trimmed.lowercased().trimmingPrefix("sha256:"))
        return EtcdReleaseSpec.isChecksum(digits) ? digits : nil
    }

    /// The checksums that a file may have.
    ///
    /// Browsers and mirrors rename files, so a file whose name is not listed may have any of them.
    func checksums(for name: String) -> (all: [String], isListed: Bool) {
        let own = entries.filter { $0.name == name }
        return ((own.isEmpty ? entries : own).map(\.sha256), !own.isEmpty)
    }
}
