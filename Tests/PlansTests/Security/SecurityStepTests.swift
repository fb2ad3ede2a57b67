import Model
import Testing

@testable import Plans

/// What the steps for certificates and users read, and in which order they store it.
struct SecurityStepTests {
    @Test(
        "Missing Secrets are created up to the first one that cannot be used",
        arguments: [
            ([:], ["r", "a"], "missing r a"), (["r": "root"], ["r", "a"], "missing a"),
            (["a": "other"], ["r", "a"], "missing r"), (["r": "root", "a": "other"], ["r", "a"], "SecretInvalid app"),
            (["r": "other"], ["r", "a"], "SecretInvalid root"), ([:], ["r", "r"], "missing r"),
            (["r": "root", "a": "app"], ["r", "a"], "of r, of a"),
        ] as [([String: String], [String], String)])
    func passwords(owners: [String: String], names: [String], expected: String) {
        var (auth, user) = (ClusterAuth(), ClusterUser())
        (user.name, user.secretRef) = ("app", LocalReference(name: names[1]))
        (auth.secretRef, auth.users) = (LocalReference(name: names[0]), [user])
        var secrets: [String: Secret] = [:]
        for (name, owner) in owners {
            secrets[name, default: Secret()].data = ["username": owner, "password": "of \(name)"].mapValues {
                Base64.encode(Array($0.utf8))
            }
        }
        let text =
            switch UserPasswords.read(auth, from: secrets) {
            case .missing(let missing): "missing " + missing.map(\.secret).joined(separator: " ")
            case .invalid(let problem): "\(problem.reason) \(problem.subject ?? "")"
            case .complete(let passwords): "\(passwords.root), \(passwords.users["app"] ?? "")"
            }
        #expect(text == expected)
    }

    @Test("Only the general Secret of clients has the password of root, and nothing is given out after an error")
    func distribution() {
        var (cluster, facts) = (EtcdCluster(), CertificateFacts())
        cluster.metadata.name = "orders"
        (facts.trusted, facts.clients) = ("ca", ["": ("c", "k"), "app": ("app c", "app k")])
        let step = CertificateStep.distribute(cluster, facts, rootPassword: "p", otherPeerURLs: ([:], nil))
        #expect(
            step.effects == [
                .give([:], trusted: "ca"),
                .putSecret(
                    "orders-client-app", ["endpoints": "", "ca.crt": "ca", "tls.crt": "app c", "tls.key": "app k"]),
                .putSecret(
                    "orders-client",
                    [
                        "endpoints": "", "ca.crt": "ca", "tls.crt": "c", "tls.key": "k", "username": "root",
                        "password": "p",
                    ]),
            ])
        let problem = AccessProblem(reason: "PortsExhausted", description: "")
        let failed = CertificateStep.distribute(cluster, facts, rootPassword: "p", otherPeerURLs: ([:], problem))
        #expect(failed.effects.isEmpty && failed.failure as? AccessProblem == problem)
    }

    @Test("A version that a member is about to get already counts")
    func plannedVersion() {
        var status = ClusterPlanTests.situation().status
        #expect(UserTiming.mixedVersions(in: status).isEmpty)
        status.members[1].settings?.version = "3.5.30"
        #expect(UserTiming.mixedVersions(in: status).map(\.description) == ["3.4.23", "3.5.30"])
    }
}
