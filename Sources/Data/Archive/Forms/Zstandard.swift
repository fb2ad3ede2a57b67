import CZstd
import Synchronization

/// The only file that calls libzstd (RFC 8878).

/// Compresses a stream into one frame, which ends with a checksum of the content.
final class ZstdCompressor {
    private let context: OpaquePointer
    private let buffer: UnsafeMutableRawBufferPointer
    private let output: (UnsafeRawBufferPointer) throws -> Void

    /// Starts a frame.
    ///
    /// A negative level is faster than level 1 and compresses less.
    init(level: Int32, output: @escaping (UnsafeRawBufferPointer) throws -> Void) {
        guard let made = ZSTD_createCCtx() else { preconditionFailure("libzstd could not allocate memory") }
        ZSTD_CCtx_setParameter(made, ZSTD_c_compressionLevel, level)
        ZSTD_CCtx_setParameter(made, ZSTD_c_checksumFlag, 1)
        context = made
        buffer = .allocate(byteCount: ZSTD_CStreamOutSize(), alignment: 64)
        self.output = output
    }

    deinit {
        ZSTD_freeCCtx(context)
        buffer.deallocate()
    }

    /// Compresses more content.
    ///
    /// - Throws: what `output` throws.
    func write(_ bytes: UnsafeRawBufferPointer) throws {
        var input = ZSTD_inBuffer(src: bytes.baseAddress, size: bytes.count, pos: 0)
        while input.pos < input.size { _ = try step(&input, ZSTD_e_continue) }
    }

    /// Ends the frame.
    ///
    /// - Throws: what `output` throws.
    func finish() throws {
        var input = ZSTD_inBuffer(src: nil, size: 0, pos: 0)
        while try step(&input, ZSTD_e_end) > 0 {}
    }

    private func step(_ input: inout ZSTD_inBuffer, _ directive: ZSTD_EndDirective) throws -> Int {
        var target = ZSTD_outBuffer(dst: buffer.baseAddress, size: buffer.count, pos: 0)
        let left = ZSTD_compressStream2(context, &target, &input, directive)
        // The parameters and buffers are valid, so only a lack of memory can cause an error.
        guard ZSTD_isError(left) == 0 else {
            preconditionFailure("libzstd could not compress: \(String(cString: ZSTD_getErrorName(left)))")
        }
        if target.pos > 0 { try output(UnsafeRawBufferPointer(rebasing: buffer[..<target.pos])) }
        return left
    }
}

/// Compresses small contents, each into one frame with a checksum; a new context would cost more than such a frame.
///
/// `@unchecked Sendable` is correct because only the holder of the lock uses the context.
final class ZstdFrameMaker: @unchecked Sendable {
    private let context: OpaquePointer
    private let lock: Mutex<Void> = Mutex(())

    init(level: Int32) {
        guard let made = ZSTD_createCCtx() else { preconditionFailure("libzstd could not allocate memory") }
        ZSTD_CCtx_setParameter(made, ZSTD_c_compressionLevel, level)
        ZSTD_CCtx_setParameter(made, ZSTD_c_checksumFlag, 1)
        context = made
    }

    deinit { ZSTD_freeCCtx(context) }

    func frame(of content: [UInt8]) -> [UInt8] {
        lock.withLock { _ in
            [UInt8](unsafeUninitializedCapacity: ZSTD_compressBound(content.count)) { frame, count in
                let size: Int = ZSTD_compress2(context, frame.baseAddress, frame.count, content, content.count)
                precondition(ZSTD_isError(size) == 0, "libzstd could not allocate memory")
                count = size
            }
        }
    }
}

/// Decompresses a stream of exactly one frame and checks its checksum.
final class ZstdDecompressor {
    /// The reason why a frame cannot be decompressed, as a clause.
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// The first bytes of every frame.
    static let magic: [UInt8] = [0x28, 0xB5, 0x2F, 0xFD]

    private let context: OpaquePointer
    private let buffer: UnsafeMutableRawBufferPointer
    private let output: (UnsafeRawBufferPointer) throws -> Void
    private var isAtEnd = false

    /// Starts a frame.
    init(output: @escaping (UnsafeRawBufferPointer) throws -> Void) {
        guard let made = ZSTD_createDCtx() else { preconditionFailure("libzstd could not allocate memory") }
        // A damaged header must not request gigabytes of memory.
        ZSTD_DCtx_setParameter(made, ZSTD_d_windowLogMax, lodestone_zstd_window_log_limit())
        context = made
        buffer = .allocate(byteCount: ZSTD_DStreamOutSize(), alignment: 64)
        self.output = output
    }

    deinit {
        ZSTD_freeDCtx(context)
        buffer.deallocate()
    }

    /// Decompresses more bytes of the frame.
    ///
    /// - Throws: `Failure`; what `output` throws.
    func write(_ bytes: UnsafeRawBufferPointer) throws {
        var input = ZSTD_inBuffer(src: bytes.baseAddress, size: bytes.count, pos: 0)
        var isFull = false
        while input.pos < input.size || isFull {
            guard !isAtEnd else { throw Failure(description: "extra bytes follow the end of the compressed data") }
            var target = ZSTD_outBuffer(dst: buffer.baseAddress, size: buffer.count, pos: 0)
            let left = ZSTD_decompressStream(context, &target, &input)
            guard ZSTD_isError(left) == 0 else {
                throw Failure(
                    description: "the compressed data is damaged (\(String(cString: ZSTD_getErrorName(left))))")
            }
            if target.pos > 0 { try output(UnsafeRawBufferPointer(rebasing: buffer[..<target.pos])) }
            isAtEnd = left == 0
            isFull = target.pos == target.size && !isAtEnd
        }
    }

    /// Checks that the frame is complete.
    ///
    /// - Throws: `Failure`.
    func finish() throws {
        guard isAtEnd else { throw Failure(description: "the compressed data ends too early") }
    }
}

/// Decompresses the frames of a `ZstdFrameMaker` with one context.
///
/// `@unchecked Sendable` is correct because only the holder of the lock uses the context.
final class ZstdFrameReader: @unchecked Sendable {
    private let context: OpaquePointer
    private let lock: Mutex<Void> = Mutex(())

    init() {
        guard let made = ZSTD_createDCtx() else { preconditionFailure("libzstd could not allocate memory") }
        context = made
    }

    deinit { ZSTD_freeDCtx(context) }

    /// The content of exactly one sound frame that names a size within a limit; `ZstdDecompressor` judges all others.
    func content(of frame: [UInt8], upTo limit: Int) -> [UInt8]? {
        let size: Int = Int(clamping: ZSTD_getFrameContentSize(frame, frame.count))
        guard size > 0, size <= limit, ZSTD_findFrameCompressedSize(frame, frame.count) == frame.count else {
            return nil
        }
        var content: [UInt8] = [UInt8](repeating: 0, count: size)
        let made: Int = lock.withLock { _ in ZSTD_decompressDCtx(context, &content, size, frame, frame.count) }
        return made == size ? content : nil
    }
}
