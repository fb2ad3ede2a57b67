/// Takes the messages of a stream that can move between members.
///
/// Messages have no gRPC prefix, and their bytes are borrowed.
package protocol StreamOutlet {
    /// Sends a request to the member.
    func toMember(_ message: UnsafeRawBufferPointer)
    func endRequests()
    /// Sends an answer to the client.
    func toClient(_ message: UnsafeRawBufferPointer)
    /// Begins an answer of `length` bytes, which follow through `continueAnswer`.
    func beginAnswer(length: Int)
    /// Sends the next bytes of the answer.
    func continueAnswer(_ bytes: UnsafeRawBufferPointer)
}

extension StreamOutlet {
    func toMember(encoded message: [UInt8]) { message.withUnsafeBytes { toMember($0) } }
    func toClient(encoded message: [UInt8]) { message.withUnsafeBytes { toClient($0) } }
}
