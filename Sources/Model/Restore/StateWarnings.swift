/// The warnings about a restored state in one text, because released clients refuse a field that they do not know.
package enum StateWarnings {
    private static let separator: String = ";\n"

    package static func text(of sentences: [String]) -> String { sentences.joined(separator: separator) }

    package static func sentences(in text: String) -> [String] { text.split(separator: separator).map(String.init) }
}
