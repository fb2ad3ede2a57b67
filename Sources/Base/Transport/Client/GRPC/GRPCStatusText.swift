/// The text of the trailer `grpc-message`.
package enum GRPCStatusText {
    /// Decodes its percent-encoding; invalid escapes stay unchanged.
    package static func decode(_ value: UnsafeRawBufferPointer) -> String {
        GRPCStatusReader.percentDecoded(String(decoding: value, as: UTF8.self))
    }
}
