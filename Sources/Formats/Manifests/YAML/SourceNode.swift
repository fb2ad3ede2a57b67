package import Model

/// A value from a file, with the lines of all its parts.
package struct SourceNode: Sendable {
    enum Content: Sendable {
        case scalar(Value)
        case sequence([SourceNode])
        case mapping([Member])
    }

    /// A named value with the line of its name.
    struct Member: Sendable {
        let key: String
        let line: Int
        let node: SourceNode
    }

    /// The first line of the value, from 1.
    package let line: Int
    let content: Content
    /// The number of values in it, itself included, with all aliases expanded.
    let weight: Int
    /// The number of bytes in its texts and field names, with all aliases expanded.
    let byteCount: Int
    /// The number of levels in it: 1 for a scalar.
    let height: Int

    init(line: Int, scalar: Value) {
        self.line = line
        content = .scalar(scalar)
        weight = 1
        byteCount = scalar.string?.utf8.count ?? 0
        height = 1
    }

    init(line: Int, sequence elements: [SourceNode]) {
        self.line = line
        content = .sequence(elements)
        weight = elements.reduce(1) { $0 + $1.weight }
        byteCount = elements.reduce(0) { $0 + $1.byteCount }
        height = 1 + (elements.lazy.map(\.height).max() ?? 0)
    }

    init(line: Int, mapping members: [Member]) {
        self.line = line
        content = .mapping(members)
        weight = members.reduce(1) { $0 + $1.node.weight }
        byteCount = members.reduce(0) { $0 + $1.key.utf8.count + $1.node.byteCount }
        height = 1 + (members.lazy.map(\.node.height).max() ?? 0)
    }

    /// Creates a node from a value without line numbers; all parts get the same line.
    init(_ value: Value, line: Int) {
        switch value {
        case .array(let elements):
            self.init(line: line, sequence: elements.map { SourceNode($0, line: line) })
        case .object(let members):
            self.init(
                line: line,
                mapping: members.map { Member(key: $0.key, line: line, node: SourceNode($0.value, line: line)) })
        default: self.init(line: line, scalar: value)
        }
    }

    /// The value without its lines.
    package var value: Value {
        switch content {
        case .scalar(let value): return value
        case .sequence(let elements): return .array(elements.map(\.value))
        case .mapping(let members):
            var object = Value.Members()
            for member in members { object.append(member.key, member.node.value) }
            return .object(object)
        }
    }

    /// The line of a field, or of the nearest enclosing object or list if the file does not contain the field.
    package func line(of path: FieldPath) -> Int {
        var line = line
        var node = self
        for step in path.steps {
            switch (step, node.content) {
            case (.member(let key), .mapping(let members)):
                guard let member = members.first(where: { $0.key == key }) else { return line }
                line = member.line
                node = member.node
            case (.element(let index), .sequence(let elements)):
                guard elements.indices.contains(index) else { return line }
                line = elements[index].line
                node = elements[index]
            default: return line
            }
        }
        return line
    }

    /// The value of a member; nil if there is none or this is not an object.
    subscript(key: String) -> SourceNode? {
        guard case .mapping(let members) = content else { return nil }
        return members.first { $0.key == key }?.node
    }
}
