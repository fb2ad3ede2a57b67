import Model
import Testing

@Suite("The records of traffic policies")
struct TrafficPolicyRecordTests {
    private func policy(_ spec: String) throws -> EtcdTrafficPolicy {
        let text = "{'metadata': {'name': 'p'}, 'spec': {'gatewayRef': {'name': 'g'}, \(spec)}}"
        return try EtcdTrafficPolicy(document: try Value(json: String(text.map { $0 == "'" ? "\"" : $0 })))
    }

    private static func rule(_ fields: String) -> String {
        "'classes': [{'name': 'slow', 'rate': 1}], 'rules': [{'name': 'r', 'class': 'slow', \(fields)}]"
    }

    @Test("By default a policy observes and spares Kubernetes; an empty list of exemptions stays empty")
    func defaults() throws {
        let plain = try policy(Self.rule("'prefix': '/a/'"))
        #expect(plain.spec.mode == .observe && plain.document[path: "spec", "exempt"] == ["Kubernetes"])
        #expect(try EtcdTrafficPolicy(document: policy("'exempt': []").document).spec.exemptions == [])
    }

    @Test(
        "A mistake is reported with its field and its cause",
        arguments: [
            (
                "'classes': [{'name': 'slow'}], 'rules': [{'name': 'r', 'class': 'slaw'}]",
                "spec.rules[0].class: there is no class \"slaw\"; did you mean \"slow\"?"
            ),
            ("'classes': [{'name': 'a'}, {'name': 'a'}]", "spec.classes[1].name: \"a\" is used twice"),
            ("'classes': [{'name': 'A b'}]", "spec.classes[0].name: \"A b\" is not a valid name"),
            ("'classes': [{'name': 'a', 'burst': 5}]", "spec.classes[0].rate: must be given"),
            ("'classes': [{'name': 'a', 'rate': 0}]", "spec.classes[0].rate: 0.0 is out of range"),
            ("'classes': [{'name': 'a', 'bytesPerSecond': 20}]", "spec.classes[0].bytesPerSecond: 20 is too small"),
            (rule("'verbs': ['LeaseKeepAlive']"), "spec.rules[0].verbs[0]: LeaseKeepAlive is never limited"),
            (
                rule("'verbs': ['Put', 'DeleteRange'], 'when': {'quotaUsedPercent': 90}"),
                "spec.rules[0].verbs[1]: DeleteRange frees space"
            ),
            (rule("'verbs': ['Authenticate'], 'prefix': '/a'"), "spec.rules[0].verbs[0]: Authenticate names no keys"),
            (
                rule("'when': {'quotaUsedPercent': 90, 'scannedKeys': 9}"),
                "spec.rules[0].when.scannedKeys: the rule matches only Put"
            ),
            (
                rule("'clients': {'networks': ['10.0.0.0/33']}"),
                "spec.rules[0].clients.networks[0]: \"10.0.0.0/33\" is not"
            ),
            (rule("'clients': {'users': ['']}"), "spec.rules[0].clients.users: contains an empty name"),
        ])
    func invalid(spec: String, start: String) {
        let problems = #expect(throws: InvalidRecord.self) { try policy(spec) }?.problems.map(\.description) ?? []
        #expect(problems.count == 1 && problems[0].hasPrefix(start), "\(problems)")
    }

    @Test(
        "A network contains the addresses with its prefix",
        arguments: [
            ("10.0.0.0/8", "10.255.0.1", true), ("10.0.0.0/8", "11.0.0.1", false), ("10.0.0.7", "10.0.0.6", false),
            ("0.0.0.0/0", "fd00::1", false), ("::/0", "10.0.0.1", true), ("fd00::/8", "fdff::1", true),
            ("fd00::/64", "fd00:0:0:1::1", false), ("fd00::/127", "fd00::1", true), ("fd00::1", "fd00::2", false),
        ])
    func networks(network: String, text: String, isInside: Bool) throws {
        let address = try #require(TrafficAddress(text))
        #expect(TrafficNetwork(network)?.contains(address) == isInside && address.description == text)
    }
}
