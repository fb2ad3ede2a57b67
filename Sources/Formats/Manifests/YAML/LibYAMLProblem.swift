/// Translates an error of libyaml into a message that names the remedy.
struct LibYAMLProblem {
    /// The error text of libyaml.
    let problem: String
    /// The construct that libyaml was reading.
    let context: String
    /// The first line of that construct, from 1.
    let contextLine: Int
    /// The character at the position of the error.
    let character: Character?

    /// The line near the error with a non-breaking space where YAML needs a space; nil if there is none.
    let falseSpaceLine: Int?

    var message: String {
        if let falseSpaceLine {
            return
                "line \(falseSpaceLine) contains a non-breaking space, often copied from a web page; replace it with a "
                + "space"
        }
        switch problem {
        case "mapping values are not allowed in this context":
            return "a field is not allowed here; check the indentation, and put text that contains \": \" in quotes"
        case "did not find expected key":
            return "a field name is expected here; check the indentation of this line and the lines before"
        case "could not find expected ':'":
            return "a ':' is missing after the field name in line \(contextLine)"
        case "did not find expected '-' indicator":
            return "a list element (\"- ...\") is expected here; check the indentation"
        case "block sequence entries are not allowed in this context":
            return "a list element (\"- ...\") is not allowed here; start the list on a new line"
        case "found character that cannot start any token":
            return beginning
        case "found a tab character that violates indentation",
            "found a tab character where an indentation space is expected":
            return "the indentation contains a tab; use spaces"
        case "found unexpected end of stream":
            return "the closing quote of the text in line \(contextLine) is missing"
        case "did not find expected ',' or ']'":
            return "a ',' or ']' is missing in the list that begins in line \(contextLine)"
        case "did not find expected ',' or '}'":
            return "a ',' or '}' is missing in the object that begins in line \(contextLine)"
        case "did not find expected <document start>":
            return "there is text after the end of the document; put a line \"---\" before the next document"
        case "found unknown escape character":
            return "the escape sequence is invalid; for a backslash in double quotes, write \"\\\\\""
        default:
            return
                "the text is not valid YAML (\(problem)\(context.isEmpty ? "" : " \(context) in line \(contextLine)"))"
        }
    }

    private var beginning: String {
        switch character {
        case "\t": return "the indentation contains a tab; use spaces"
        case "`":
            return "text cannot begin with '`'; remove the line if it is a Markdown fence, or put the text in quotes"
        case .some(let character): return "text cannot begin with '\(character)'; put it in quotes"
        case nil: return "a value is expected here"
        }
    }

    /// Whether a line has a non-breaking space where YAML needs a space: in the indentation, or after a field name.
    ///
    /// In texts and comments it does no harm.
    static func needsSpace(in line: String) -> Bool {
        var isIndentation = true
        var former: Unicode.Scalar = " "
        for scalar in line.unicodeScalars {
            switch scalar {
            case "\u{A0}" where isIndentation || former == ":": return true
            case "#", "\"", "'": return false
            case " ", "-": break
            default: isIndentation = false
            }
            former = scalar
        }
        return false
    }

    /// The message for bytes that are not text.
    static func aboutBytes(_ problem: String, value: Int) -> String {
        guard problem == "control characters are not allowed", value != 0 else {
            return "the text is not valid UTF-8; save the file as UTF-8"
        }
        let digits = String(value, radix: 16, uppercase: true)
        let code = String(repeating: "0", count: max(0, 4 - digits.count)) + digits
        return "the control character U+\(code) is not allowed; check that this is a text file"
    }
}
