import Testing

@testable import HTTP2

struct SystemAuthoritiesTests {
    @Test(
        "The authorities of the machine are found where its distribution keeps them",
        arguments: ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"])
    func found(path: String) {
        #expect(SystemAuthorities.file { $0 == path } == path)
    }

    @Test("A machine can have none")
    func none() {
        #expect(SystemAuthorities.file { _ in false } == nil)
    }
}
