import Model

/// Builds values with their lines from the events of the YAML parser, one document at a time.
///
/// An error that makes the rest of the text unreadable is thrown. Problems of single fields are collected in
/// `problems`, so that the user sees all of them. The size, the depth and the expanded aliases of a document are
/// limited, so that a malicious document cannot use much time or memory.
struct YAMLComposer {
    /// The maximum length of a record; most are much smaller, and etcd rejects values of this size.
    static let maximumCharacters = 1 << 20
    /// The maximum depth of a document; the reader is recursive, and records need far fewer levels.
    static let maximumDepth = 100
    /// The maximum number of values that the aliases of a document expand to (against "billion laughs" attacks).
    static let maximumAliasedValues = 10_000
    /// The maximum number of bytes in the texts that the aliases of a document expand to.
    static let maximumAliasedBytes = 1 << 20
    /// The maximum number of reported problems of single fields; each one stores the path of its field.
    static let maximumProblems = 1_000

    /// The problems of single fields of the current document.
    private(set) var problems: [(line: Int, path: FieldPath, message: String)] = []

    private let parser: LibYAMLParser
    private var anchors: [String: SourceNode] = [:]
    private var openAnchors: Set<String> = []
    private var aliasedValues = 0
    private var aliasedBytes = 0
    /// Where the current record begins: the document, or an item of a list of records.
    private var recordOffset = 0
    private let hasLists: Bool
    private var path = FieldPath()

    /// Creates a composer; with `hasLists`, each element of a document's `items` may have the length of a record.
    init(_ bytes: [UInt8], hasLists: Bool = false) {
        parser = LibYAMLParser(bytes)
        self.hasLists = hasLists
    }

    /// The next document, or nil after the last.
    mutating func nextDocument() throws(YAMLError) -> SourceNode? {
        problems = []
        while true {
            let event = try parser.next()
            switch event.kind {
            case .streamEnd: return nil
            case .documentStart:
                anchors = [:]
                aliasedValues = 0
                aliasedBytes = 0
                recordOffset = event.offset
            case .streamStart, .documentEnd: continue
            default: return try node(event, depth: 1)
            }
        }
    }

    private mutating func next() throws(YAMLError) -> YAMLEvent {
        let event = try parser.next()
        guard event.offset - recordOffset <= Self.maximumCharacters else {
            throw YAMLError(line: event.line, message: "the document is longer than 1 MiB, the maximum for a record")
        }
        return event
    }

    private mutating func node(_ event: YAMLEvent, depth: Int) throws(YAMLError) -> SourceNode {
        guard depth <= Self.maximumDepth else { throw tooDeep(event.line) }
        if case .alias(let name) = event.kind { return try alias(name, line: event.line, depth: depth) }
        if let anchor = event.anchor { openAnchors.insert(anchor) }
        let node: SourceNode
        switch event.kind {
        case .scalar(let text, let isPlain):
            node = SourceNode(line: event.line, scalar: scalar(text, isPlain: isPlain, event))
        case .sequenceStart: node = try sequence(event, depth: depth)
        default: node = try mapping(event, depth: depth)
        }
        if let anchor = event.anchor {
            openAnchors.remove(anchor)
            anchors[anchor] = node
        }
        return node
    }

    private func tooDeep(_ line: Int) -> YAMLError {
        YAMLError(line: line, message: "the document is nested more than \(Self.maximumDepth) levels deep")
    }

    private mutating func alias(_ name: String, line: Int, depth: Int) throws(YAMLError) -> SourceNode {
        guard !openAnchors.contains(name) else {
            throw YAMLError(line: line, message: "the alias *\(name) refers to a value that contains it")
        }
        guard let target = anchors[name] else {
            throw YAMLError(line: line, message: "the alias *\(name) has no anchor: add &\(name) to an earlier value")
        }
        try expand(target, line)
        guard depth + target.height - 1 <= Self.maximumDepth else { throw tooDeep(line) }
        return target
    }

    /// Counts the content of an alias; the text of a document can repeat a long value many times in a few bytes.
    private mutating func expand(_ target: SourceNode, _ line: Int) throws(YAMLError) {
        aliasedValues += target.weight
        aliasedBytes += target.byteCount
        let excess =
            aliasedValues > Self.maximumAliasedValues
            ? "\(Self.maximumAliasedValues) values" : aliasedBytes > Self.maximumAliasedBytes ? "1 MiB" : nil
        guard let excess else { return }
        throw YAMLError(
            line: line, message: "the aliases expand to more than \(excess); write the values without aliases")
    }

    private mutating func report(_ line: Int, _ message: String) {
        guard problems.count < Self.maximumProblems else { return }
        problems.append((line, path, message))
    }

    private mutating func scalar(_ text: String, isPlain: Bool, _ event: YAMLEvent) -> Value {
        do throws(CoreSchema.InvalidScalar) {
            if let tag = event.tag { return try CoreSchema.resolve(text, tag: tag) }
            return isPlain ? try CoreSchema.resolve(text) : .string(text)
        } catch {
            report(event.line, error.message)
            return .null
        }
    }

    private mutating func rejectTag(of event: YAMLEvent, except standard: String) {
        guard let tag = event.tag, tag != "tag:yaml.org,2002:\(standard)", tag != "!" else { return }
        report(event.line, CoreSchema.unsupported(tag: tag).message)
    }

    private mutating func sequence(_ start: YAMLEvent, depth: Int) throws(YAMLError) -> SourceNode {
        rejectTag(of: start, except: "seq")
        var elements: [SourceNode] = []
        let isList = hasLists && path == "items"
        while true {
            let event = try next()
            if case .sequenceEnd = event.kind { return SourceNode(line: start.line, sequence: elements) }
            if isList { recordOffset = event.offset }
            path.steps.append(.element(elements.count))
            elements.append(try node(event, depth: depth + 1))
            path.steps.removeLast()
        }
    }

    private mutating func mapping(_ start: YAMLEvent, depth: Int) throws(YAMLError) -> SourceNode {
        rejectTag(of: start, except: "map")
        var members: [SourceNode.Member] = []
        var lines: [String: Int] = [:]
        while true {
            let event = try next()
            if case .mappingEnd = event.kind { return SourceNode(line: start.line, mapping: members) }
            let key = try fieldName(event)
            path.steps.append(.member(key))
            let value = try node(try next(), depth: depth + 1)
            if let first = lines[key] {
                report(event.line, "the field is a duplicate of line \(first); remove one of them")
            } else {
                lines[key] = event.line
                members.append(SourceNode.Member(key: key, line: event.line, node: value))
            }
            path.steps.removeLast()
        }
    }

    private mutating func fieldName(_ event: YAMLEvent) throws(YAMLError) -> String {
        switch event.kind {
        case .scalar("<<", isPlain: true):
            throw YAMLError(line: event.line, message: "the merge key << is not supported; write the fields without it")
        case .scalar(let text, let isPlain):
            guard !text.isEmpty || !isPlain else {
                throw YAMLError(line: event.line, message: "a field name is missing before ':'")
            }
            if let anchor = event.anchor { anchors[anchor] = SourceNode(line: event.line, scalar: .string(text)) }
            return text
        case .alias(let name):
            if let target = anchors[name], case .scalar(.string(let text)) = target.content {
                try expand(target, event.line)
                return text
            }
            throw YAMLError(line: event.line, message: "a field name must be text, not the alias *\(name)")
        default: throw YAMLError(line: event.line, message: "a field name must be text, not a list or an object")
        }
    }
}
