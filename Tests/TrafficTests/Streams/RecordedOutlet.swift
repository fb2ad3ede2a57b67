import Testing

@testable import Traffic

/// Collects what a stream sends, and checks that no answer begins inside another.
final class RecordedOutlet: StreamOutlet {
    var requests: [[UInt8]] = []
    var answers: [[UInt8]] = []
    var ends = 0
    private(set) var missing = 0
    private var part: [UInt8] = []

    func toMember(_ message: UnsafeRawBufferPointer) { requests.append([UInt8](message)) }

    func endRequests() { ends += 1 }

    func toClient(_ message: UnsafeRawBufferPointer) {
        beginAnswer(length: message.count)
        continueAnswer(message)
    }

    func beginAnswer(length: Int) {
        if missing != 0 { Issue.record("an answer begins inside another") }
        (missing, part) = (length, [])
    }

    func continueAnswer(_ bytes: UnsafeRawBufferPointer) {
        if bytes.count > missing { Issue.record("an answer is longer than its prefix says") }
        part.append(contentsOf: bytes)
        missing -= bytes.count
        if missing == 0 { answers.append(part) }
    }

    func takeRequests() -> [[UInt8]] {
        defer { requests = [] }
        return requests
    }

    func takeAnswers() -> [[UInt8]] {
        defer { answers = [] }
        return answers
    }
}

extension [UInt8] {
    /// Lends the bytes as a stream gets them.
    func lend<Value>(_ body: (UnsafeRawBufferPointer) throws -> Value) rethrows -> Value { try withUnsafeBytes(body) }
}
