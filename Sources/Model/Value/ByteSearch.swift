import Glibc

extension [UInt8] {
    /// The position of the first such byte; nil if there is none.
    ///
    /// Without the optimiser, `firstIndex(of:)` takes half a microsecond for each byte.
    func position(of byte: UInt8) -> Int? {
        withUnsafeBytes { all in
            guard let start = all.baseAddress, let found = memchr(start, Int32(byte), all.count) else { return nil }
            return UnsafeRawPointer(found) - start
        }
    }
}
