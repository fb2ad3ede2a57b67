import Manifests

/// A place for a flag that is not set yet.
struct FlagAddition: Sendable {
    enum Form: Sendable {
        /// `ETCD_NAME=value`.
        case variable
        /// `--name=value` in a script.
        case word
        /// `--name=value` as an element of a list in YAML.
        case item(quote: String)
        /// `name: value`.
        case entry(quote: String)
    }

    let place: FileSpan
    let form: Form
    var before: String = ""
    var after: String = ""

    /// The ways to add a flag here.
    func edits(setting name: String, to value: String) -> [[Splice]] {
        let texts: [String] =
            switch form {
            case .variable: Spelling.ofWord(value).map { "\(EtcdFlags.variable(of: name))=\($0)" }
            case .word: Spelling.ofWord(value).map { "--\(name)=\($0)" }
            case .item(let quote): Spelling.ofText("--\(name)=\(value)", quote: quote)
            case .entry(let quote):
                Spelling.ofEntry(value, for: name, quote: quote).map { "\(quote)\(name)\(quote): \($0)" }
            }
        return texts.map { [Splice(span: place, text: before + $0 + after)] }
    }

    /// A last line in a file of variables.
    static func line(in file: SettingsFile) -> FlagAddition {
        FlagAddition(place: file.end, form: .variable, before: file.missingNewline, after: file.newline)
    }

    /// A last line in a drop-in.
    static func environment(in file: SettingsFile) -> FlagAddition {
        var addition: FlagAddition = line(in: file)
        addition.before += (file.text.isEmpty ? "[Service]\(file.newline)" : "") + "Environment="
        return addition
    }

    /// A word after the program in a script.
    static func word(after program: FileSpan) -> FlagAddition {
        FlagAddition(place: program.end, form: .word, before: " ")
    }

    /// An element after the last one of a list, in the style of that one.
    static func item(after last: WrittenScalar) -> FlagAddition {
        let span: FileSpan = last.alias ?? last.span
        let form: Form = .item(quote: span.quote)
        let dash: Substring = span.lead.text.drop { $0 == " " }
        let isInBlock: Bool = dash.hasPrefix("- ") && !dash.contains("[")
        guard isInBlock else { return FlagAddition(place: span.end, form: form, before: separator(span)) }
        let indentation: String = String(span.lead.text.dropLast(dash.count))
        return FlagAddition(place: span.endOfLine, form: form, before: "\(span.file.newline)\(indentation)- ")
    }

    /// An entry at the end of a configuration file, or else before its first one.
    static func entries(of root: YAMLTree?, in file: SettingsFile) -> [FlagAddition] {
        let last: FlagAddition = FlagAddition(
            place: file.end, form: .entry(quote: ""), before: file.missingNewline, after: file.newline)
        guard let root, let start = root.entries.first?.start else { return [last] }
        let key: FileSpan = FileSpan(file: file, range: start..<start + 1)
        let hasBraces: Bool = file.text[root.range].first == UInt8(ascii: "{")
        let after: String = hasBraces ? separator(key) : file.newline + key.lead.text
        return [last, FlagAddition(place: key.start, form: .entry(quote: key.quote), after: after)]
    }

    /// What stands between an element in brackets and its neighbour: a new line if the element begins its own.
    private static func separator(_ element: FileSpan) -> String {
        element.lead.text.allSatisfy(\.isWhitespace) ? ",\(element.file.newline)\(element.lead.text)" : ", "
    }
}
