import HTTP2

/// Reads the status of a gRPC answer from its headers and trailers.
struct GRPCStatusReader {
    /// The status; nil if none arrived.
    private(set) var code: GRPCCode?
    /// The decoded message of the server.
    private(set) var message = ""
    /// The HTTP status; 0 without an answer.
    private(set) var httpStatus: Int = 0
    /// Whether the answer has the content type of gRPC.
    private(set) var isGRPC: Bool = false
    /// Any other content type, which shows that the server does not support gRPC.
    private(set) var otherType: String = ""

    /// Reads one header or trailer.
    ///
    /// Unknown ones are ignored.
    mutating func read(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
        var text: String { String(decoding: value, as: UTF8.self) }
        if name.spells(":status") {
            httpStatus = Int(text) ?? 0
        } else if name.spells("grpc-status") {
            // An unknown number must count as UNKNOWN ("Status codes and their use in gRPC").
            code = Int(text).flatMap(GRPCCode.init(rawValue:)) ?? .unknown
        } else if name.spells("grpc-message") {
            message = Self.percentDecoded(text)
        } else if name.spells("content-type") {
            isGRPC = UnsafeRawBufferPointer(rebasing: value.prefix(16)).spells("application/grpc")
            if !isGRPC { otherType = text }
        }
    }

    /// Decodes the percent-encoding of `grpc-message`.
    ///
    /// Invalid escapes stay unchanged.
    static func percentDecoded(_ text: String) -> String {
        String(decoding: CurlText.unescaped(text), as: UTF8.self)
    }
}
