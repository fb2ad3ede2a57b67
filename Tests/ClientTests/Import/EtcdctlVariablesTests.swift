import Testing

@testable import Client

struct EtcdctlVariablesTests {
    /// Returns what the options of `check` and the variables, given without their prefix, select together.
    private func selection(_ variables: String, _ options: String) throws -> String {
        let pairs = variables.split(separator: " ").map { $0.split(separator: "=", omittingEmptySubsequences: false) }
        let environment = Dictionary(uniqueKeysWithValues: pairs.map { ("ETCDCTL_\($0[0])", String($0[1])) })
        let arguments = options.split(separator: " ").map(String.init)
        let command = try #require(try CommandParser<CheckCommand>.parse(arguments, environment: environment)).command
        let session = TestSession(environment: environment)
        let found = try command.members.resolved(in: session.session(), command: "check")
        #expect(!session.errors.contains("secret"))
        let values = [found.authority, found.certificate, found.key, found.user, found.password]
        return (found.endpoints + values.compactMap(\.self) + (found.skipsVerification ? ["unverified"] : []))
            .joined(separator: " ")
    }

    @Test(
        "The variables mean what they mean to etcdctl, and options replace them",
        arguments: [
            ("ENDPOINTS=a:1,b:1", "", "http://a:1 http://b:1"),
            ("ENDPOINTS=a:1 CACERT=ca CERT=c KEY=k", "", "https://a:1 ca c k"),
            ("CACERT=ca ENDPOINTS=", "", "https://127.0.0.1:2379 ca"),
            ("ENDPOINTS=http://a:1 CACERT=ca", "", "http://a:1"),
            ("ENDPOINTS=a:1 INSECURE_TRANSPORT=false INSECURE_SKIP_TLS_VERIFY=T", "", "https://a:1 unverified"),
            ("ENDPOINTS=a:1 INSECURE_SKIP_TLS_VERIFY=true", "", "http://a:1"),
            ("ENDPOINTS=a:1 USER=root:secret:2", "", "http://a:1 root secret:2"),
            ("ENDPOINTS=a:1 USER=a:b PASSWORD=secret", "", "http://a:1 a:b secret"),
            ("CACERT=ca CERT=c KEY=k", "--endpoints https://b:1 --cacert mine", "https://b:1 mine c k"),
            ("ENDPOINTS=a:1 CACERT=ca CERT=c KEY=k", "--endpoints https://b:1 --cacert mine", "https://b:1 mine"),
            ("ENDPOINTS=a:1", "--cacert mine", "https://a:1 mine"),
            ("USER=root:secret", "--endpoints http://b:1 --user me --password-file f", "http://b:1 me"),
            ("INSECURE_SKIP_TLS_VERIFY=true", "--endpoints https://b:1 --cacert mine", "https://b:1 mine"),
            ("USER=root", "--endpoints http://b:1", "http://b:1"),
            ("USER=root:secret", "--endpoints http://b:1", "http://b:1 root secret"),
            ("ENDPOINTS=a:1 USER=root:secret", "--endpoints http://b:1", "http://b:1"),
            ("ENDPOINTS=a:1,b:1 USER=root:secret", "--endpoints http://b:1/", "http://b:1/ root secret"),
            ("PASSWORD=secret", "--endpoints http://b:1 --user me", "http://b:1 me secret"),
            ("CACERT=ca USER=root:secret DISCOVERY_SRV=example.org", "--endpoints b:1", "b:1"),
        ])
    func meaning(variables: String, options: String, expected: String) throws {
        #expect(try selection(variables, options) == expected)
    }

    @Test(
        "Variables that name no usable cluster are refused",
        arguments: [
            ("API=3", "name at least one member"), ("CERT=c", "$ETCDCTL_CERT and $ETCDCTL_KEY must be set together"),
            ("USER=root", "$ETCDCTL_USER has no password"),
            ("INSECURE_TRANSPORT=yes", "$ETCDCTL_INSECURE_TRANSPORT is not valid"),
            ("DISCOVERY_SRV=example.org", "$ETCDCTL_DISCOVERY_SRV is not supported"),
        ])
    func refusals(variables: String, message: String) {
        let error = #expect(throws: UsageError.self) { try selection(variables, "") }
        #expect(error?.message.hasPrefix(message) == true)
    }

    @Test("The variables alone never make load write to a cluster")
    func load() {
        #expect(throws: UsageError.self) {
            try CommandParser<LoadCommand>.parse([], environment: ["ETCDCTL_ENDPOINTS": "a:1"])
        }
    }
}
