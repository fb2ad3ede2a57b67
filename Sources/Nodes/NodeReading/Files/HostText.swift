import Glibc

/// Finds a host in a text.
package enum HostText {
    /// Where a host stands by itself, and not as a part of a longer one.
    package static func places(of host: String, in line: String) -> [Range<String.Index>] {
        line.ranges(of: host).filter { place in
            let before: Character = line[..<place.lowerBound].last ?? " "
            let after: Character = line[place.upperBound...].first ?? " "
            return after != "-" && ![before, after].contains { $0.isLetter || $0.isNumber || $0 == "." }
        }
    }

    /// Whether bytes have the letters of a host at all; this is much faster than ``places(of:in:)``.
    static func occurs(_ host: String, in bytes: [UInt8]) -> Bool {
        let wanted: [UInt8] = Array(host.utf8)
        return bytes.withUnsafeBytes { all in
            guard let base = all.baseAddress, let first = wanted.first else { return false }
            var offset: Int = 0
            while let found = memchr(base + offset, Int32(first), all.count - offset) {
                offset = UnsafeRawPointer(found) - base
                guard all.count - offset >= wanted.count else { return false }
                if memcmp(found, wanted, wanted.count) == 0 { return true }
                offset += 1
            }
            return false
        }
    }
}
