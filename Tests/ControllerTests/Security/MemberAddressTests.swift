import Model
import Testing
import Transport

@testable import Plans

struct MemberAddressTests {
    @Test(
        "The host in a member's URL is the one that clients connect to",
        arguments: [
            "http://127.0.0.1:2379", "HTTPS://etcd-0.example", "https://[fe80::1%eth0]:2380/", "http://a/",
            "http://::1:1",
            "http://fe80::1:2380", "http://a:0", "http://a:65536", "http://a:1/path", "http://u@a:1", "unix://a:1", "",
            "http://[::1", "http://a:",
        ])
    func host(url: String) {
        #expect(MemberStatus.host(of: url) == (try? Endpoint(url: url))?.host)
    }
}
