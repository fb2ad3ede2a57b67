import Model
import Synchronization

/// Applies a template to each JSON document that a command writes, in whatever pieces it writes them.
final class TemplateFilter: Sendable {
    /// Finds the ends of documents: line feeds outside of all brackets and strings.
    private struct Splitter: Sendable {
        private var pending: [UInt8] = []
        private var depth: Int = 0
        private var isInString: Bool = false
        private var isEscaped: Bool = false

        mutating func documents(endingIn text: String) -> [[UInt8]] {
            var documents: [[UInt8]] = []
            for byte in text.utf8 {
                guard byte != UInt8(ascii: "\n") || depth > 0 else {
                    if !pending.isEmpty { documents.append(pending) }
                    pending = []
                    continue
                }
                pending.append(byte)
                switch Unicode.Scalar(byte) {
                case _ where isEscaped: isEscaped = false
                case "\"": isInString.toggle()
                case _ where isInString: isEscaped = byte == UInt8(ascii: "\\")
                case "{", "[": depth += 1
                case "}", "]": depth -= 1
                default: break
                }
            }
            return documents
        }
    }

    private let template: OutputTemplate
    private let splitter: Mutex<Splitter> = Mutex(Splitter())

    init(_ template: OutputTemplate) {
        self.template = template
    }

    /// Returns the text for the documents that end in this piece of output.
    func text(for piece: String) throws(Console.OutputClosed) -> String {
        var text: String = ""
        for bytes in splitter.withLock({ $0.documents(endingIn: piece) }) {
            guard let document = try? Value(json: bytes) else {
                throw Console.OutputClosed(reason: "it is not JSON, so -o jsonpath does not apply")
            }
            text += template.text(for: document)
        }
        return text
    }
}
