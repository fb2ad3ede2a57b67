import Testing

@testable import Client

/// Checksums as people save and copy them.
struct ChecksumListTests {
    private static let name = "etcd-v3.5.30-linux-amd64.tar.gz"
    private static let (own, other) = (String(repeating: "ab", count: 32), String(repeating: "cd", count: 32))

    @Test(
        "Each tool's form gives the same checksum",
        arguments: [
            "\(other)  etcd-v3.5.30-linux-arm64.tar.gz\n\(own)  \(name)\n",
            "\(own.uppercased()) *release\\\(name)\r\n\(other) *x.zip\r\n",
            "SHA256 (\(name)) = \(own)\rSHA256 (x.zip) = \(other)",
            "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n# \(other) \(name)\n\(own)\t./\(name) \n",
        ])
    func forms(text: String) {
        let found = ChecksumList(text).checksums(for: Self.name)
        #expect(found.all == [Self.own] && found.isListed)
    }

    @Test("A renamed file may have any listed checksum, and other digests do not count")
    func unlisted() {
        let found = ChecksumList("\(Self.own)\n\(Self.other)  x.zip\n").checksums(for: "etcd (1).tar.gz")
        #expect(found.all == [Self.own, Self.other] && !found.isListed)
        #expect(ChecksumList("\(Self.own)\(Self.own)  \(Self.name)").checksums(for: Self.name).all.isEmpty)
        #expect(ChecksumList.checksum(" sha256:\(Self.own.uppercased())\r") == Self.own)
    }

    @Test("Messages show no credentials of a URL")
    func credentials() {
        let origin = FileOrigin(place: "https://me:secret@mirror.example/a/\(Self.name)?token=secret#x")
        #expect(origin.shown == "https://mirror.example/a/\(Self.name)" && origin.name == Self.name)
    }
}
