import Model
import Testing

@testable import Client

struct APIErrorTests {
    private func sentence(_ resource: String, _ scope: String) -> String {
        let message =
            "\(resource).lodestone.dev is forbidden: User \"lea\" cannot list resource \"\(resource)\" in API group "
            + "\"lodestone.dev\" \(scope)"
        return APIError.refused(APIRejection(code: 403, reason: "Forbidden", message: message)).description
    }

    @Test("A user with rights in one namespace learns of -n, where it helps")
    func oneNamespace() {
        #expect(sentence("etcdclusters", "at the cluster scope").hasSuffix("add -n NAMESPACE"))
        #expect(!sentence("etcdclusters", "in the namespace \"a\"").contains("-n NAMESPACE"))
        #expect(!sentence("roles", "at the cluster scope").contains("-n NAMESPACE"))
    }

    @Test("The text of a warning loses its quotes and their protection")
    func warnings() {
        #expect(ServerWarning.text(of: #"299 - "spec.a: \"x\" and \\""#) == #"spec.a: "x" and \"#)
        #expect(ServerWarning.warning(in: "plain") == .plain("plain"))
        #expect(ServerWarning.warning(in: #"299 plan "plan: restart""#) == .plan("restart"))
        #expect(!ServerWarning.warning(in: #"299 - "plan: restart""#).isOutline)
    }

    @Test("etcdctl gets the members' addresses, and the names of the Secrets that it needs")
    func access() {
        var cluster = EtcdCluster()
        cluster.spec.endpoints = ["https://10.0.0.5:2379"]
        cluster.spec.tls = ClusterTLS()
        cluster.spec.tls?.secretRef = LocalReference(name: "certs")
        var access = ClientAccess(cluster)
        #expect(access.endpoints == ["https://10.0.0.5:2379"] && access.notes().count == 1)
        #expect(access.notes()[0].contains("\"certs\""))
        var member = MemberStatus()
        member.endpoint = "http://127.0.0.1:1"
        cluster.status.members = [member, member]
        access = ClientAccess(cluster)
        #expect(
            access.shellLines(certificates: []) == [
                "export ETCDCTL_API=3", "export ETCDCTL_ENDPOINTS=http://127.0.0.1:1,http://127.0.0.1:1",
            ])
        #expect(access.shellLines(certificates: [], version: "3.5.30").first == "export ETCDCTL_API=3")
        #expect(access.shellLines(certificates: [], version: "3.6.14").first == "unset ETCDCTL_API")

        member.endpoint = "https://127.0.0.1:1"
        cluster.status.members = [member]
        cluster.spec.tls?.secretRef = nil
        cluster.status.tls = ClusterTLSStatus()
        cluster.status.tls?.clientSecret = "orders-client"
        access = ClientAccess(cluster)
        #expect(access.tlsSecret == "orders-client" && access.notes(hasCertificates: true).isEmpty)
        let files = ["/it's/ca.crt", "/it's/tls.crt", "/it's/tls.key"]
        #expect(access.shellLines(certificates: files).last == #"export ETCDCTL_KEY=$'/it\x27s/tls.key'"#)
        // A Secret of a cluster that asks for no client certificate has only the first file.
        #expect(access.shellLines(certificates: ["/d/ca.crt"]).last == "export ETCDCTL_CACERT=/d/ca.crt")
    }
}
