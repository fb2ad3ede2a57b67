/// A value of another program's YAML file as it is written, with its place in the text.
///
/// Like the parser of etcd and Kubernetes, it follows merge keys and takes the last of two equal keys. Scalars stay text.
package struct YAMLTree: Sendable {
    package enum Content: Sendable {
        case scalar(String, isPlain: Bool)
        case list([YAMLTree])
        case map([Entry])
    }

    package struct Entry: Sendable {
        package let key: String
        /// The offset of the key's first byte.
        package let start: Int
        package let value: YAMLTree
    }

    package let content: Content
    /// The bytes of the value, with its quotes, anchor and tag.
    package let range: Range<Int>
    /// The bytes of the alias by which the value is repeated here; nil at its own place.
    package var alias: Range<Int>?

    package var text: String? { if case .scalar(let text, _) = content { text } else { nil } }
    package var elements: [YAMLTree] { if case .list(let elements) = content { elements } else { [] } }
    package var entries: [Entry] { if case .map(let entries) = content { entries } else { [] } }

    package subscript(key: String) -> YAMLTree? { entries.last { $0.key == key }?.value }

    /// The first document of a text in UTF-8 without a byte-order mark; nil if it has none.
    package static func document(in text: [UInt8]) throws(YAMLError) -> YAMLTree? {
        var reader: Reader = Reader(text)
        while true {
            switch try reader.parser.next().kind {
            case .streamEnd: return nil
            case .documentStart:
                let first: YAMLEvent = try reader.parser.next()
                let tree: YAMLTree = try reader.tree(first, depth: 1)
                guard tree.text?.isEmpty ?? true else {
                    throw YAMLError(
                        line: first.line,
                        message: "the file has no fields; write a ':' and a normal space after each name")
                }
                return tree
            default: continue
            }
        }
    }

    private struct Reader {
        let parser: LibYAMLParser
        /// The offset of each character, and of the end; libyaml counts characters.
        private let offsets: [Int]
        private var anchors: [String: YAMLTree] = [:]

        init(_ text: [UInt8]) {
            parser = LibYAMLParser(text)
            offsets = text.indices.filter { !UTF8.isContinuation(text[$0]) } + [text.count]
        }

        mutating func tree(_ event: YAMLEvent, depth: Int) throws(YAMLError) -> YAMLTree {
            guard depth <= YAMLComposer.maximumDepth else {
                throw YAMLError(line: event.line, message: "the document is nested too deeply")
            }
            let tree: YAMLTree
            switch event.kind {
            case .alias(let name):
                guard var target = anchors[name] else {
                    throw YAMLError(line: event.line, message: "the alias *\(name) has no anchor")
                }
                target.alias = range(of: event)
                return target
            case .scalar(let text, let isPlain):
                let isTaggedText: Bool = event.tag == "!" || event.tag?.hasSuffix(":str") == true
                tree = YAMLTree(content: .scalar(text, isPlain: isPlain && !isTaggedText), range: range(of: event))
            default: tree = try collection(event, depth: depth)
            }
            if let anchor = event.anchor { anchors[anchor] = tree }
            return tree
        }

        private mutating func collection(_ start: YAMLEvent, depth: Int) throws(YAMLError) -> YAMLTree {
            var parts: [YAMLTree] = []
            while true {
                let event: YAMLEvent = try parser.next()
                let content: Content
                switch event.kind {
                case .sequenceEnd: content = .list(parts)
                case .mappingEnd: content = .map(Self.entries(of: parts))
                default:
                    parts.append(try tree(event, depth: depth + 1))
                    continue
                }
                // Without a closing bracket, the end is reported behind the following comments.
                let closing: Range<Int> = range(of: event)
                let last: Range<Int> = closing.isEmpty ? parts.last.map { $0.alias ?? $0.range } ?? closing : closing
                return YAMLTree(content: content, range: range(of: start).lowerBound..<last.upperBound)
            }
        }

        /// The entries of a list in which keys and values alternate.
        private static func entries(of parts: [YAMLTree]) -> [Entry] {
            var entries: [Entry] = []
            for index in stride(from: 1, to: parts.count, by: 2) {
                let key: YAMLTree = parts[index - 1]
                let value: YAMLTree = parts[index]
                guard case .scalar("<<", isPlain: true) = key.content else {
                    entries.append(Entry(key: key.text ?? "", start: key.range.lowerBound, value: value))
                    continue
                }
                // Of several merged objects, the first one counts.
                for merged in (value.elements + [value]).reversed() {
                    let keys: Set<String> = Set(merged.entries.map(\.key))
                    entries = entries.filter { !keys.contains($0.key) } + merged.entries
                }
            }
            return entries
        }

        private func range(of event: YAMLEvent) -> Range<Int> {
            offsets[min(event.start, offsets.count - 1)]..<offsets[min(event.offset, offsets.count - 1)]
        }
    }
}
