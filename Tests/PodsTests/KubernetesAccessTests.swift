import Model
import TestSupport
import Testing
import Transport

@testable import Pods

@Suite struct KubernetesAccessTests {
    static func kubeconfig(server: String = "https://10.0.0.5:6443", cluster: String = "", user: String = "token: abc")
        -> String
    {
        """
        current-context: used
        contexts:
        - {name: other, context: {cluster: none, user: none}}
        - {name: used, context: {cluster: one, user: me}}
        clusters:
        - {name: one, cluster: {server: "\(server)", \(cluster)}}
        users:
        - {name: me, user: {\(user)}}
        """
    }

    @Test func readsTheCurrentContext() throws {
        let text = Self.kubeconfig(
            server: "https://proxy.example:443/k8s/one/", cluster: "certificate-authority-data: Q0E=")
        let access = try KubernetesAccess(kubeconfig: Array(text.utf8))
        #expect(access.endpoint.host == "proxy.example" && access.prefix == "/k8s/one")
        #expect(access.endpoint.tls?.certificateAuthority == "CA")
        #expect(try access.authorization().map(\.value) == ["Bearer abc"])
        #expect(!"\(access) \(String(reflecting: access))".contains("abc"))
        let fromWindows = Array("\u{FEFF}\(text.split(separator: "\n").joined(separator: "\r\n"))".utf8)
        #expect(try KubernetesAccess(kubeconfig: fromWindows) == access)
    }

    @Test(arguments: [
        (kubeconfig(user: "exec: {command: aws}"), "has the field exec"),
        (kubeconfig(user: "token: abc, exec: {command: aws}"), "has the field exec"),
        (kubeconfig(user: "token: abc, auth-provider: {name: oidc}"), "has the field auth-provider"),
        (kubeconfig(user: "token: abc, client-key: key.pem"), "has the field client-key"),
        (kubeconfig(user: "tokenFile: /etc/token"), "has the field tokenFile"),
        (kubeconfig(cluster: "certificate-authority: /etc/ca.crt"), "has the field certificate-authority"),
        (kubeconfig(user: ""), "neither a token nor a client certificate"),
        (kubeconfig(server: "http://10.0.0.5:8080"), "needs a server such as https://"),
        (kubeconfig(cluster: "certificate-authority-data: '!'"), "not valid base64"),
        ("current-context: gone", "has no context \"gone\""), ("", "names no context"),
        ("users: [{token: abc", "neither YAML nor JSON"),
    ])
    func refuses(_ text: String, _ reason: String) {
        let problem = #expect(throws: AccessProblem.self) { try KubernetesAccess(kubeconfig: Array(text.utf8)) }
        #expect(problem?.description.contains(reason) == true && problem?.description.contains("abc") == false)
    }

    @Test func toleratesDoubleSlashesAndBytesThatAreNoText() throws {
        let text = Self.kubeconfig(server: "https://10.0.0.5:6443//k8s//", cluster: "certificate-authority-data: /0NB")
        let access = try KubernetesAccess(kubeconfig: Array(text.utf8))
        #expect(access.prefix == "/k8s")
        #expect(access.endpoint.tls?.certificateAuthority == "\u{FFFD}CA")
    }

    @Test func theOnlyEntriesNeedNoNames() throws {
        let text = """
            contexts: [{context: {}}]
            clusters: [{cluster: {server: "https://10.0.0.5:6443"}}]
            users: [{name: me, user: {token: "a bc\\n"}}]
            """
        #expect(try KubernetesAccess(kubeconfig: Array(text.utf8)).token == .text("abc"))
    }

    @Test("Even past the check of its fields, a kubeconfig of a record reaches no file")
    func readsNoFile() async throws {
        try await withTemporaryDirectory { directory in
            try writeTextFile("\(directory)/ca.crt", "CA")
            let cluster = KubeconfigEntries<RecordedKubeconfig>.Entry(
                name: "one",
                content: ["server": "https://10.0.0.5:6443", "certificate-authority": .string("\(directory)/ca.crt")],
                file: RecordedKubeconfig())
            #expect(throws: RecordedKubeconfig().failure("must name no file")) {
                try KubeconfigServer(cluster: cluster, user: nil)
            }
        }
    }

    @Test func needsAServiceAccountWithoutAKubeconfig() {
        let problem = #expect(throws: AccessProblem.self) { try KubernetesAccess(environment: [:]) }
        #expect(problem?.reason == "NoServiceAccount")
    }
}
