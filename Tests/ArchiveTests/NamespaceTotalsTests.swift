import Model
import Testing

@testable import Archive
@testable import Etcd

struct NamespaceTotalsTests {
    private func prefix(_ name: String, keys: Int, bytes: Int) -> KeyspaceProfile.Prefix {
        KeyspaceProfile.Prefix(name: Array(name.utf8), keys: keys, bytes: bytes, records: keys, recordBytes: bytes + 1)
    }

    @Test("The resources of a namespace are added up, and all small namespaces share one entry")
    func totals() throws {
        let prefixes =
            [
                prefix("/registry/pods/shop/", keys: 501, bytes: 5000),
                prefix("/registry/example.com/widgets/shop/", keys: 2, bytes: 9000),
                prefix("/registry/pods/deleted/", keys: 0, bytes: 0), prefix("", keys: 7, bytes: 70),
            ] + (0..<30).map { prefix("/registry/secrets/team-\($0)/", keys: 1, bytes: 100) }
        var earlier = KeyspaceNamespace()
        (earlier.name, earlier.bytes) = ("shop", ByteCount(800))
        let totals = NamespaceTotals(prefixes, after: [earlier])
        let shop = try #require(totals.entries.first)
        #expect(shop.name == "shop" && shop.keys == 503 && shop.bytes == ByteCount(14_000))
        #expect(
            shop.listRequests == 3 && shop.previousBytes == ByteCount(800) && shop.versionBytes == ByteCount(14_002))
        #expect(shop.largestList == "/registry/example.com/widgets/shop/" && shop.largestListBytes == ByteCount(9000))
        #expect(totals.count == 31 && totals.entries.count == NamespaceTotals.listed + 1)
        #expect(totals.entries.last?.name == "" && totals.entries.last?.keys == 11 + 7)
        #expect(NamespaceTotals([], after: nil).entries.isEmpty)
    }
}
