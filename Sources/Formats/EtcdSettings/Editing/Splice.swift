/// Another text for some bytes of a file.
struct Splice {
    let span: FileSpan
    let text: String

    /// The new contents by path; nil if two splices overlap.
    static func apply(_ splices: [Splice]) -> [String: [UInt8]]? {
        var contents: [String: [UInt8]] = [:]
        for (path, own) in Dictionary(grouping: splices, by: \.span.file.path) {
            let file: SettingsFile = own[0].span.file
            var text: [UInt8] = []
            var done: Int = 0
            for splice in own.sorted(by: { $0.span.range.lowerBound < $1.span.range.lowerBound }) {
                guard splice.span.range.lowerBound >= done else { return nil }
                text += file.text[done..<splice.span.range.lowerBound] + splice.text.utf8
                done = splice.span.range.upperBound
            }
            contents[path] = file.mark + text + file.text[done...]
        }
        return contents
    }

    /// Writes a text in place of the letters at these spans, and leaves the quotes between them.
    ///
    /// - Returns: Nil if there is no letter, or if the place of one is unknown.
    static func replacing(_ spans: [FileSpan?], with text: String) -> [Splice]? {
        var runs: [FileSpan] = []
        for span in spans {
            guard let span else { return nil }
            if let last = runs.last, let whole = last.through(span),
                last.end.through(span.start)?.bytes.allSatisfy(" \t\r\n\\".utf8.contains) ?? true
            {
                runs[runs.count - 1] = whole
            } else {
                runs.append(span)
            }
        }
        return runs.isEmpty ? nil : runs.enumerated().map { Splice(span: $1, text: $0 == 0 ? text : "") }
    }
}
