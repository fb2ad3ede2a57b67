import Model

/// A part of a page: an element or a text.
///
/// Names of elements and attributes are literals of this program, so users' text can only become a text or a value.
enum MarkupNode: Sendable, ExpressibleByStringInterpolation {
    /// The elements that a page may have.
    ///
    /// None runs, loads or links anything; `history.js` accepts the same ones.
    enum Tag: String, Sendable {
        case div, section, h2, p, ul, li, b, span, table, thead, tbody, tr, th, td
        case svg, defs, pattern, rect, line, path, text, title
    }

    /// The attributes that an element may have.
    enum Attribute: String, Sendable {
        case `class`, id, role, scope
        case label = "aria-label"
        case x, y, x1, x2, y1, y2, d, width, height, patternUnits
    }

    case text(String)
    case element(Tag, [(name: Attribute, value: String)], [MarkupNode])

    init(stringLiteral text: String) {
        self = .text(text)
    }

    /// Creates an element; `classes` are separated by spaces.
    init(
        _ tag: Tag, _ classes: String = "", with attributes: KeyValuePairs<Attribute, String> = [:],
        _ children: [MarkupNode] = []
    ) {
        let first: [(name: Attribute, value: String)] = classes.isEmpty ? [] : [(.class, classes)]
        self = .element(tag, first + attributes.map { (name: $0.key, value: $0.value) }, children)
    }

    /// Creates an element that contains one text.
    init(_ tag: Tag, _ classes: String = "", text: String) {
        self.init(tag, classes, [.text(text)])
    }

    /// The node for the dashboard: a text, or an array of the tag, the attributes and the children.
    var encoded: Value {
        switch self {
        case .text(let text):
            return .string(text)
        case .element(let tag, let attributes, let children):
            var members: Value.Members = Value.Members()
            for (name, value) in attributes { members[name.rawValue] = .string(value) }
            return .array([.string(tag.rawValue), .object(members)] + children.map(\.encoded))
        }
    }

    /// Appends the node as HTML.
    func write(to html: inout String) {
        switch self {
        case .text(let text):
            Self.escape(text, to: &html)
        case .element(let tag, let attributes, let children):
            html += "<\(tag.rawValue)"
            for (name, value) in attributes {
                html += " \(name.rawValue)=\""
                Self.escape(value, to: &html)
                html += "\""
            }
            html += ">"
            for child in children { child.write(to: &html) }
            html += "</\(tag.rawValue)>"
            if [.section, .tr, .li, .p].contains(tag) { html += "\n" }
        }
    }

    /// Escapes by scalars, because a quote with a combining mark is another `Character`, but a quote for a browser.
    private static func escape(_ text: String, to html: inout String) {
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": html += "&amp;"
            case "<": html += "&lt;"
            case ">": html += "&gt;"
            case "\"": html += "&quot;"
            case "'": html += "&#39;"
            case " "..."~", "\n": html.unicodeScalars.append(scalar)
            default: html += String(scalar).inert
            }
        }
    }
}
