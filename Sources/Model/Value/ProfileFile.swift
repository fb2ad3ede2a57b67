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
                isWanted = name.last.map(String.init) == profile
                if isWanted { entries = entries ?? [:] }
            } else if isWanted, line.first != "#", line.first != ";", let equals = line.firstIndex(of: "=") {
                let value = line[line.index(after: equals)...].filter { !$0.isWhitespace }
                let name = line[..<equals].filter { !$0.isWhitespace }.lowercased()
                if !value.isEmpty { entries?[name] = value }
            }
        }
        return entries
    }
}
