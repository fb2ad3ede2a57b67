import Traffic

/// Changes the answers that would lead a client past the gateway.
enum AnswerRewriter {
    static func refusal(of method: TrafficMethod) -> CallStatus? { nil }
    static func rewrites(_ method: TrafficMethod) -> Bool { false }
    static func rewrite(_ message: UnsafeRawBufferPointer, of call: Call) -> [UInt8] { Array(message) }
}
