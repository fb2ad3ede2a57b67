public import Model

/// Reads YAML or JSON text, such as a request body or a file, as values.
public enum YAML {
    /// The maximum size of a text, in bytes.
    public static let maximumSize = 16 << 20

    /// Reads all documents of a YAML or JSON text; empty documents are skipped.
    ///
    /// - Throws: `YAMLError` with the first problem.
    public static func documents(_ bytes: [UInt8]) throws(YAMLError) -> [Value] {
        var values: [Value] = []
        var stream = DocumentStream(bytes)
        while let document = try stream.next() {
            if let problem = document.problems.first {
                throw YAMLError(line: problem.line, message: "\(problem.path): \(problem.message)")
            }
            values.append(document.root.value)
        }
        return values
    }
}

/// Reads the documents of a YAML or JSON text one after the other.
package struct DocumentStream {
    /// One document, with the problems of its fields.
    package struct Document {
        package let root: SourceNode
        package let problems: [(line: Int, path: FieldPath, message: String)]
    }

    private var composer: YAMLComposer
    private let bytes: [UInt8]
    private var isFirst = true

    /// Creates a reader.
    ///
    /// - Parameters:
    ///   - bytes: The text.
    ///   - hasLists: Whether a document may be a list of records, which can be longer than a record.
    package init(_ bytes: [UInt8], hasLists: Bool = false) {
        // libyaml reads UTF-16 by itself, and reports the line of bytes that are not text.
        let text: [UInt8] = String(utf8File: bytes).map { Array($0.utf8) } ?? bytes
        self.bytes = text
        composer = YAMLComposer(JSONRecords.separated(text), hasLists: hasLists)
    }

    /// The next document that is not empty, or nil after the last.
    package mutating func next() throws(YAMLError) -> Document? {
        guard bytes.count <= YAML.maximumSize else {
            throw YAMLError(
                line: 1, message: "the text has \(ByteCount(Int64(bytes.count)).rounded); the maximum is 16 MiB")
        }
        defer { isFirst = false }
        while true {
            do throws(YAMLError) {
                guard let root = try composer.nextDocument() else { return nil }
                if case .scalar(.null) = root.content, composer.problems.isEmpty { continue }
                return Document(root: root, problems: composer.problems)
            } catch {
                guard isFirst, let root = try json(insteadOf: error) else { throw error }
                composer = YAMLComposer([])
                return Document(root: root, problems: [])
            }
        }
    }

    /// Parses text as JSON that libyaml rejects, such as an object with a very long field name.
    private func json(insteadOf error: YAMLError) throws(YAMLError) -> SourceNode? {
        guard bytes.count <= YAMLComposer.maximumCharacters,
            bytes.first(where: { $0 > 0x20 }) == UInt8(ascii: "{"), let value = try? Value(json: bytes)
        else { return nil }
        let root = SourceNode(value, line: 1)
        guard root.height <= YAMLComposer.maximumDepth else { throw error }
        return root
    }
}
