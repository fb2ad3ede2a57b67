import TestSupport
import Testing

/// Installed rules, old notifications and tickets keep their links to the manual after an upgrade.
struct ReleasedLinkTests {
    /// The anchors of a page as `#anchor`, and its headings both so and as ` "Heading"`.
    private static func targets(in page: String) -> Set<String> {
        var targets: Set<String> = []
        var isCode: Bool = false
        for line in page.split(separator: "\n") {
            if line.hasPrefix("```") { isCode.toggle() }
            if isCode { continue }
            for anchor in line.matches(of: /<a id="([^"]+)">/) { targets.insert("#\(anchor.1)") }
            guard line.hasPrefix("#") else { continue }
            let heading: Substring = line.drop { $0 == "#" || $0 == " " }
            let plain: String = heading.lowercased().filter { $0.isLetter || $0.isNumber || " -_".contains($0) }
            targets.insert("#" + plain.replacing(" ", with: "-"))
            targets.insert(" \"\(heading)\"")
        }
        return targets
    }

    @Test("Each page, anchor and section that a release could name still exists")
    func links() throws {
        let released: [String] = try ProjectFiles.released("links.txt")
        var existing: Set<String> = []
        for link in released {
            let name: String = String(link.prefix { $0 != "#" && $0 != " " })
            guard !existing.contains(name), let page = readTextFile("\(Project.root)/docs/\(name)") else { continue }
            existing.insert(name)
            for target in Self.targets(in: page) { existing.insert(name + target) }
        }
        let missing: [String] = released.filter { !existing.contains($0) }
        #expect(missing == [], "keep these in docs/, if only with a link to the new place")
    }
}
