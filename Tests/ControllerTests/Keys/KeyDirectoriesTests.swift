import Model
import Testing

@testable import Services

/// The directories of a running cluster, from pages of plain keys.
struct KeyDirectoriesTests {
    @Test("Each directory is listed once, and its keys are skipped", arguments: [1, 2, 200])
    func directories(limit: Int) async throws {
        let beyond = (0..<3).map { Array("/b/".utf8) + [0xFF, 0xFF, 0xFF, 0xFF, $0] }
        let names = ["/a", "/a/", "/a/b/c", "/a0"] + (1000..<3000).map { "/b/\($0)" }
        let keys = names.map { Array($0.utf8) } + beyond + [Array("/c".utf8)]
        var query = KeyQuery()
        (query.prefix, query.delimiter, query.limit) = (Array("/".utf8), UInt8(ascii: "/"), limit)
        var (found, read): ([String], Int) = ([], 0)
        repeat {
            let page = try await KeyDirectories.page(query) { query in
                let rest = keys.drop { !(query.after ?? []).lexicographicallyPrecedes($0) }
                var page = KeyPage()
                (page.revision, page.hasMore) = (7, rest.count > query.limit)
                for key in rest.prefix(query.limit) {
                    page.keys.append(KeyEntry())
                    page.keys[page.keys.count - 1].key = EtcdKey(key)
                }
                read += page.keys.count
                return page
            }
            #expect(page.revision == 7 && page.keys.count + page.directories.count <= limit)
            found += (page.keys.map(\.key) + page.directories.map(\.prefix)).map(\.description).sorted()
            query.after = page.next?.bytes
        } while query.after != nil
        #expect(found == ["/a", "/a/", "/a0", "/b/", "/c"] && read < 200)
    }
}
