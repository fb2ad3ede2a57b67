/// A file of the AWS tools, `credentials` or `config`: entries below the names of profiles.
public enum ProfileFile {
    /// The entries of a profile, with names in lower case; nil if the text does not contain it.
    public static func entries(of profile: String, in text: String) -> [String: String]? {
        var entries: [String: String]?
        var isWanted = false
        for line in text.split(whereSeparator: \.isNewline) {
            let line = line.drop(while: \.isWhitespace)
            if line.first == "[" {
                let name = line.dropFirst().prefix { $0 != "]" }.split(whereSeparator: \.isWhitespace)
                // Sections such as `[sso-session NAME]` are no profiles.
                isWanted = name.last.map(String.init) == profile && (name.count == 1 || name.first == "profile")
                if isWanted { entries = entries ?? [:] }
            } else if isWanted, line.first != "#", line.first != ";", let equals = line.firstIndex(of: "=") {
                var value: Substring = line[line.index(after: equals)...].drop(while: \.isWhitespace)
                while value.last?.isWhitespace ?? false { value.removeLast() }
                let name = line[..<equals].filter { !$0.isWhitespace }.lowercased()
                if !value.isEmpty { entries?[name] = String(value) }
            }
        }
        return entries
    }
}
