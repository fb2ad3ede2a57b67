/// A file of the AWS tools, `credentials` or `config`: entries below the names of sections.
public enum ProfileFile {
    /// The entries of a profile, with names in lower case; nil if the text does not contain it.
    ///
    /// An indented entry below one without a value belongs to that one, and has a name such as `s3.endpoint_url`.
    /// `kind` selects other sections than profiles, such as `[services NAME]`.
    public static func entries(of profile: String, kind: String = "profile", in text: String) -> [String: String]? {
        var entries: [String: String]?
        var isWanted = false
        var parent: (name: String, indent: Int)?
        for whole in text.split(whereSeparator: \.isNewline) {
            let line = whole.drop(while: \.isWhitespace)
            if line.first == "[" {
                let name = line.dropFirst().prefix { $0 != "]" }.split(whereSeparator: \.isWhitespace)
                // Only a profile may leave out its kind.
                let isOfKind: Bool = name.count == 1 ? kind == "profile" : name.first.map(String.init) == kind
                (isWanted, parent) = (isOfKind && name.last.map(String.init) == profile, nil)
                if isWanted { entries = entries ?? [:] }
            } else if isWanted, line.first != "#", line.first != ";",
                let sign = line.firstIndex(where: { $0 == "=" || $0 == ":" })
            {
                var value: Substring = line[line.index(after: sign)...].drop(while: \.isWhitespace)
                while value.last?.isWhitespace ?? false { value.removeLast() }
                var name: String = line[..<sign].filter { !$0.isWhitespace }.lowercased()
                let indent: Int = whole.count - line.count
                if let parent, indent > parent.indent {
                    name = "\(parent.name).\(name)"
                } else {
                    parent = value.isEmpty ? (name, indent) : nil
                }
                if !value.isEmpty { entries?[name] = String(value) }
            }
        }
        return entries
    }
}
