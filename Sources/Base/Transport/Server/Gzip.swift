internal import CZlib
import Synchronization

/// The only file that calls zlib.

/// Compresses answers with gzip (RFC 1952) for clients that accept it.
package enum Gzip {
    /// The size in bytes above which answers are compressed.
    ///
    /// Smaller ones need more time to compress than to send.
    static let threshold = 16 * 1_024
    /// The maximum size for one call of zlib.
    ///
    /// No answer is nearly as large.
    private static let limit = 1 << 30

    /// The compressed bytes; nil if they would not be smaller.
    static func compressed(_ bytes: [UInt8]) -> [UInt8]? {
        guard let compressed = file(of: bytes), compressed.count < bytes.count else { return nil }
        return compressed
    }

    /// The content of a gzip file with these bytes; nil above 1 GiB, or if memory is exhausted.
    package static func file(of bytes: [UInt8]) -> [UInt8]? {
        guard bytes.count <= limit else { return nil }
        let room = lodestone_gzip_bound(bytes.count)
        let compressed = [UInt8](unsafeUninitializedCapacity: room) { buffer, count in
            count = lodestone_gzip(bytes, bytes.count, buffer.baseAddress, room)
        }
        return compressed.isEmpty ? nil : compressed
    }

    /// Compresses a large answer if the client accepts gzip.
    ///
    /// Streams are not compressed here: see ``HTTPStreamWriter/compressing()``.
    static func encoded(_ response: HTTPServerResponse, for request: HTTPServerRequest) -> HTTPServerResponse {
        guard case .bytes(let bytes) = response.body, bytes.count > threshold,
            !response.headers.contains(where: { $0.isNamed("Content-Encoding") })
        else { return response }
        var response = response
        response.headers.append(HTTPServerField("Vary", "Accept-Encoding"))
        guard isTaken(by: request), let compressed = compressed(bytes) else { return response }
        response.headers.append(HTTPServerField("Content-Encoding", "gzip"))
        response.body = .bytes(compressed)
        return response
    }

    /// Whether a client accepts gzip (RFC 9110, 12.5.3): it lists gzip or `*` with a weight other than 0.
    static func isTaken(by request: HTTPServerRequest) -> Bool {
        var others = false
        for coding in request.headers("Accept-Encoding").flatMap({ $0.split(separator: ",") }) {
            let parts = coding.split(separator: ";").map { $0.filter { $0 != " " && $0 != "\t" }.lowercased() }
            let isRefused = parts.dropFirst().contains { $0.hasPrefix("q=") && Double($0.dropFirst(2)) == 0 }
            switch parts.first {
            case "gzip", "x-gzip": return !isRefused
            case "*": others = !isRefused
            default: continue
            }
        }
        return others
    }
}

/// Compresses a streamed response with gzip, so that each piece reaches the client at once.
///
/// Similar lines compress well, because the compressor knows the earlier ones.
final class GzipStream: Sendable {
    private struct State: ~Copyable {
        let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)

        deinit {
            deflateEnd(stream)
            stream.deallocate()
        }
    }

    private let state = Mutex(State())

    init() {
        let isReady = state.withLock { lodestone_gzip_begin($0.stream) }
        precondition(isReady, "zlib fails here only if memory is exhausted")
    }

    /// Returns the compressed form of the next piece.
    func next(_ bytes: [UInt8]) -> [UInt8] {
        state.withLock { state in
            let stream = state.stream
            return bytes.withUnsafeBufferPointer { plain in
                stream.pointee.next_in = UnsafeMutablePointer(mutating: plain.baseAddress)
                stream.pointee.avail_in = UInt32(plain.count)
                var compressed: [UInt8] = []
                repeat {
                    let room = max(1_024, Int(stream.pointee.avail_in) / 4)
                    compressed += [UInt8](unsafeUninitializedCapacity: room) { buffer, count in
                        stream.pointee.next_out = buffer.baseAddress
                        stream.pointee.avail_out = UInt32(room)
                        deflate(stream, Z_SYNC_FLUSH)
                        count = room - Int(stream.pointee.avail_out)
                    }
                    // Free room shows that everything was written.
                } while stream.pointee.avail_out == 0
                return compressed
            }
        }
    }
}

extension HTTPServerRequest {
    /// Whether the client accepts answers that are compressed with gzip.
    public var acceptsGzip: Bool { Gzip.isTaken(by: self) }
}

extension HTTPStreamWriter {
    /// Creates a writer for the same stream that compresses all data with gzip.
    ///
    /// The response needs the header `Content-Encoding: gzip`. A stream needs 32 KiB of memory for it, so streams that
    /// thousands of clients watch are not compressed.
    public func compressing() -> HTTPStreamWriter {
        let gzip = GzipStream()
        return transforming { gzip.next($0) }
    }
}

/// Decompresses a stream of gzip or zlib data, or raw DEFLATE data as zip archives contain it.
///
/// One task at a time may use it.
package final class Inflater {
    /// The reason why the data cannot be decompressed, as a clause.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    /// The CRC-32 of the decompressed bytes, which a zip archive lists.
    package private(set) var checksum: UInt32 = 0

    private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 18, alignment: 64)
    private let output: (UnsafeRawBufferPointer) throws -> Void
    private var isAtEnd = false

    /// Starts a stream; `isRaw` for data without a header.
    package init(isRaw: Bool = false, output: @escaping (UnsafeRawBufferPointer) throws -> Void) {
        self.output = output
        precondition(lodestone_inflate_begin(stream, isRaw), "zlib fails here only if memory is exhausted")
    }

    deinit {
        inflateEnd(stream)
        stream.deallocate()
        buffer.deallocate()
    }

    /// Decompresses more bytes.
    ///
    /// - Throws: `Failure`; what `output` throws.
    package func write(_ bytes: UnsafeRawBufferPointer) throws {
        var rest = bytes
        while !rest.isEmpty {
            if isAtEnd {
                // Some programs fill a gzip file with zeros, or write it as several streams, one after the other.
                guard rest.first != 0 else {
                    rest = UnsafeRawBufferPointer(rebasing: rest.dropFirst())
                    continue
                }
                guard rest.first == 0x1F, inflateReset(stream) == Z_OK else {
                    throw Failure(description: "extra bytes follow the end of the compressed data")
                }
                isAtEnd = false
            }
            rest = try step(rest)
        }
    }

    /// Checks that the data is complete.
    ///
    /// - Throws: `Failure`.
    package func finish() throws {
        guard isAtEnd else { throw Failure(description: "the compressed data ends too early") }
    }

    private func step(_ bytes: UnsafeRawBufferPointer) throws -> UnsafeRawBufferPointer {
        let input = UnsafeRawBufferPointer(rebasing: bytes.prefix(1 << 30))
        stream.pointee.next_in = UnsafeMutablePointer(
            mutating: input.baseAddress?.assumingMemoryBound(to: UInt8.self))
        stream.pointee.avail_in = UInt32(input.count)
        repeat {
            stream.pointee.next_out = buffer.baseAddress?.assumingMemoryBound(to: UInt8.self)
            stream.pointee.avail_out = UInt32(buffer.count)
            let result = inflate(stream, Z_NO_FLUSH)
            guard result == Z_OK || result == Z_STREAM_END || result == Z_BUF_ERROR else {
                let reason = stream.pointee.msg.map { " (\(String(cString: $0)))" } ?? ""
                throw Failure(description: "the compressed data is damaged\(reason)")
            }
            isAtEnd = result == Z_STREAM_END
            let made = UnsafeRawBufferPointer(
                rebasing: buffer[..<(buffer.count - Int(stream.pointee.avail_out))])
            if !made.isEmpty {
                checksum = UInt32(
                    truncatingIfNeeded: crc32(
                        UInt(checksum), made.baseAddress?.assumingMemoryBound(to: UInt8.self), UInt32(made.count)))
                try output(made)
            }
        } while !isAtEnd && stream.pointee.avail_out == 0
        let taken = input.count - Int(stream.pointee.avail_in)
        return UnsafeRawBufferPointer(rebasing: bytes.dropFirst(taken))
    }
}
