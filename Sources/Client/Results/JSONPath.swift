import Model

/// A path to values of a document, in the notation of kubectl: `.status.conditions[?(@.type=="Ready")].status`.
struct JSONPath: Sendable {
    private enum Step: Sendable {
        case member(String)
        case element(Int)
        case slice(Int?, Int?)
        /// All members or elements: `*`.
        case children
        /// The value and all values in it: `..`.
        case descendants
        /// The elements in which a path has a value; with a sign, a value that compares so.
        case filter(JSONPath, sign: String?, Value)
    }

    private static let signs: [String] = ["==", "!=", "<=", ">=", "<", ">"]

    private var isFromRoot: Bool = false
    private var steps: [Step] = []

    /// Reads a path from the start of a text.
    init(reading rest: inout Substring) throws(UsageError) {
        guard let first = rest.first, ".[$@".contains(first) else { throw Self.expected("a path such as .spec", rest) }
        if first == "$" || first == "@" { isFromRoot = rest.removeFirst() == "$" }
        while true {
            if rest.skip("[") {
                steps.append(try Self.selection(&rest))
                guard rest.skip("]") else { throw Self.expected("\"]\"", rest) }
            } else if rest.skip(".") {
                if rest.skip(".") { steps.append(.descendants) }
                let name: String = Self.name(&rest)
                if !name.isEmpty { steps.append(name == "*" ? .children : .member(name)) }
            } else {
                break
            }
        }
    }

    /// The values at the path; none if a field is missing.
    func values(in current: Value, root: Value) -> [Value] {
        steps.reduce([isFromRoot ? root : current]) { (values: [Value], step: Step) in
            values.flatMap { Self.values(at: step, in: $0, root: root) }
        }
    }

    /// Reads a text in single or double quotes; nil if the text does not begin with a quote.
    static func quoted(_ rest: inout Substring) throws(UsageError) -> String? {
        guard let quote = rest.first, quote == "\"" || quote == "'" else { return nil }
        rest.removeFirst()
        let escapes: [Character: Character] = ["n": "\n", "t": "\t", "r": "\r"]
        var text: String = ""
        while let character = rest.popFirst() {
            if character == quote { return text }
            if character == "\\", let next = rest.popFirst() {
                text.append(escapes[next] ?? next)
            } else {
                text.append(character)
            }
        }
        throw expected("the closing quote", rest)
    }

    /// The error for a text that lacks something at the start of `rest`.
    static func expected(_ what: String, _ rest: Substring) -> UsageError {
        UsageError("\(what) is missing " + (rest.isEmpty ? "at the end" : "before \"\(rest.prefix(20))\""))
    }

    /// Reads the name of a member; a dot in it is written `\.`.
    private static func name(_ rest: inout Substring) -> String {
        var name: String = ""
        while let character = rest.first, !" .[]{}()=!<>,".contains(character) {
            rest.removeFirst()
            name.append(character == "\\" ? rest.popFirst() ?? character : character)
        }
        return name
    }

    /// Reads what stands between square brackets.
    private static func selection(_ rest: inout Substring) throws(UsageError) -> Step {
        if rest.skip("*") { return .children }
        if rest.skip("?(") { return try filter(&rest) }
        if let name = try quoted(&rest) { return .member(name) }
        let text: Substring = rest.prefix { $0 != "]" }
        let parts: [Substring] = text.split(separator: ":", omittingEmptySubsequences: false)
        guard !text.isEmpty, parts.count <= 2, parts.allSatisfy({ $0.isEmpty || Int($0) != nil }) else {
            throw expected("an index, a range such as 0:2, * or a filter", rest)
        }
        rest = rest.dropFirst(text.count)
        return parts.count == 2 ? .slice(Int(parts[0]), Int(parts[1])) : .element(Int(text) ?? 0)
    }

    private static func filter(_ rest: inout Substring) throws(UsageError) -> Step {
        rest.skipSpaces()
        let path = try JSONPath(reading: &rest)
        rest.skipSpaces()
        let text: Substring = rest
        let sign: String? = signs.first { text.hasPrefix($0) }
        var other: Value = .null
        if let sign {
            rest = rest.dropFirst(sign.count)
            rest.skipSpaces()
            other = try literal(&rest)
            rest.skipSpaces()
        }
        guard rest.skip(")") else { throw expected("\")\"", rest) }
        return .filter(path, sign: sign, other)
    }

    private static func literal(_ rest: inout Substring) throws(UsageError) -> Value {
        if let text = try quoted(&rest) { return .string(text) }
        let word: Substring = rest.prefix { $0 != ")" && $0 != " " }
        guard let value = try? Value(json: String(word)) else { throw expected("a number or a text in quotes", rest) }
        rest = rest.dropFirst(word.count)
        return value
    }

    private static func values(at step: Step, in value: Value, root: Value) -> [Value] {
        let elements: [Value] = value.array ?? []
        let children: [Value] = value.members?.values ?? elements
        func index(_ number: Int) -> Int { number < 0 ? elements.count + number : number }
        switch step {
        case .member(let name):
            guard let member = value[name] else { return [] }
            return [member]
        case .element(let number): return elements.indices.contains(index(number)) ? [elements[index(number)]] : []
        case .slice(let start, let end):
            return Array(elements.prefix(max(0, index(end ?? elements.count))).dropFirst(max(0, index(start ?? 0))))
        case .children: return children
        case .descendants: return [value] + children.flatMap { values(at: step, in: $0, root: root) }
        case .filter(let path, let sign, let other):
            return elements.filter { path.values(in: $0, root: root).contains { holds($0, sign, other) } }
        }
    }

    private static func holds(_ left: Value, _ sign: String?, _ right: Value) -> Bool {
        guard let sign else { return true }
        guard sign != "!=" else { return left != right }
        if left == right { return sign.hasSuffix("=") }
        guard sign != "==" else { return false }
        if let left = left.string, let right = right.string { return (left < right) == sign.hasPrefix("<") }
        guard let left = Double(left.json), let right = Double(right.json) else { return false }
        return (left < right) == sign.hasPrefix("<")
    }
}

extension Substring {
    /// Removes a text from the start, and returns whether it was there.
    mutating func skip(_ text: String) -> Bool {
        guard hasPrefix(text) else { return false }
        removeFirst(text.count)
        return true
    }

    /// Removes the spaces at the start.
    mutating func skipSpaces() { self = drop { $0 == " " } }
}
