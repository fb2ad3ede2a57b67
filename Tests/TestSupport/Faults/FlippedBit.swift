import Glibc
import System

/// Changes one bit in the middle of a file.
public func flipBit(inTheMiddleOf path: String) throws {
    let descriptor = try File.open(path, O_RDWR)
    defer { close(descriptor) }
    let middle = Int(lseek(descriptor, 0, SEEK_END)) / 2
    guard let byte = try File.read(path, from: middle, upTo: 1)?.first else {
        throw TestSupportError("\(path) is empty.")
    }
    try File.write([byte ^ 1], to: descriptor, path, at: middle)
}
