import Archive
import Crypto
import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Diagnosis
@testable import NodeReading
@testable import NodeRepair

/// What a recovery leaves to do on a node of kubeadm; `Tests/Rigs/Nodes` types the steps.
@Suite(.timeLimit(.minutes(5)))
struct KubeadmFollowUpTests {
    private static let role = KubernetesNode.controlPlane
    private static let recent = ["/var/lib/kubelet/instance-config.yaml": ""]
    private static let flags = "/var/lib/kubelet/kubeadm-flags.env"

    private static func machine(_ texts: [String: String]) -> NodeFiles {
        NodeFiles.saved(NodeFileSet(), at: "").overlaid(with: texts.mapValues { Array($0.utf8) })
    }

    private static func node(_ name: String, hasLabel: Bool = true, hasTaint: Bool = true) -> KubernetesNode {
        KubernetesNode([
            "metadata": ["name": .string(name), "labels": hasLabel ? [role: ""] : [:]],
            "spec": ["taints": hasTaint ? [["key": .string(role)]] : []],
        ])
    }

    private static let marks: [([KubernetesNode], [String: String], [String])] = [
        ([node("cp1"), node("cp2")], recent, []),
        ([node("cp1", hasTaint: false), node("cp2")], recent, []),
        ([node("cp2")], recent, ["get node cp1`", "label --overwrite node cp1 ", "node cp1 \(role):NoSchedule`"]),
        ([node("cp1", hasLabel: false, hasTaint: false), node("cp2", hasTaint: false)], recent, ["label"]),
        ([node("cp1")], [:], ["cri-socket=unix:///var/run/containerd/containerd.sock`"]),
        (
            [node("other")],
            [
                flags: "KUBELET_KUBEADM_ARGS=\"--container-runtime-endpoint=unix:///crio.sock\"\r\n",
                "/etc/default/kubelet": "KUBELET_EXTRA_ARGS=--hostname-override=Other\n# --hostname-override=no",
            ], ["node other kubeadm.alpha.kubernetes.io/cri-socket=unix:///crio.sock`"]
        ),
    ]

    @Test("A Node gets the marks that it lacks, and no taint that was removed on purpose", arguments: marks)
    func marking(nodes: [KubernetesNode], texts: [String: String], expected: [String]) {
        let steps = KubeadmFollowUp(kubelet: KubeletSettings(Self.machine(texts), host: "CP1"), nodes: nodes).steps
        #expect(steps.count == expected.count && zip(steps, expected).allSatisfy { $0.contains($1) }, "\(steps)")
    }

    @Test("A Node at this address is called former only if a certificate names another one", arguments: [true, false])
    func formerNode(hasCertificate: Bool) throws {
        let issued = try CertificateAuthority(commonName: "kubernetes", lifetime: .seconds(3600))
            .issueClientCertificate(
                commonName: "system:node:new.example", organizations: ["system:nodes"], lifetime: .seconds(3600))
        let texts = hasCertificate ? [KubeletSettings.certificate: issued.certificatePEM + issued.privateKeyPEM] : [:]
        let former = KubernetesNode([
            "metadata": ["name": "old", "labels": [Self.role: ""]], "status": ["addresses": [["address": "10.0.0.1"]]],
        ])
        let text = KubeadmFollowUp(
            kubelet: KubeletSettings(Self.machine(texts), host: "new"), addresses: ["10.0.0.1"],
            nodes: [former, Self.node("cp2")]
        ).steps.joined()
        #expect(text.contains("delete node old`") == hasCertificate && !text.contains("node cp2"), "\(text)")
        #expect(text.contains("label --overwrite node \(hasCertificate ? "new.example" : "new") "), "\(text)")
    }

    private static func member(_ name: String, _ host: String) -> EtcdMember {
        EtcdMember(name: name, peerURLs: ["https://\(host):2380"], clientURLs: ["https://\(host):2379"])
    }

    @Test(
        "An address is former only if no member has it",
        arguments: [
            ("10.0.0.9", ["10.0.0.9"]), ("10.0.0.1", []), ("10.0.0.2", []), ("127.0.0.1", []), ("cp1.example", []),
            ("[fd00:0::3]", []), ("[fd00::9]", ["fd00::9"]),
        ] as [(String, [String])])
    func changes(host: String, expected: [String]) {
        let members = [Self.member("a", "10.0.0.1"), Self.member("b", "10.0.0.2"), Self.member("c", "[fd00::3]")]
        let remembered = [Self.member("a", host), Self.member("a", host)]
        #expect(AddressChange.all(from: remembered, to: members).map(\.former) == expected)
    }

    @Test("Objects and files with the former address are named, and no others")
    func search() async throws {
        try await withRealEtcd { etcd in
            func object(_ rest: String, metadata: String = "") -> String {
                #"{"apiVersion":"v1","kind":"Any","metadata":{\#(metadata)},"data":"\#(rest)"}"#
            }
            let objects = [
                "configmaps/kube-system/kubeadm-config": object("controlPlaneEndpoint: 10.0.0.1:6443"),
                "configmaps/kube-public/cluster-info": object("server: https://10.0.0.1:6443"),
                "configmaps/shop/longer": object("10.0.0.10 110.0.0.1"),
                "daemonsets/kube-system/cilium": object("10.0.0.1"),
                "minions/worker": object("", metadata: #""name":"worker""#),
                "pods/shop/a": object("10.0.0.1"),
                "replicasets/shop/a": object("10.0.0.1", metadata: #""ownerReferences":[{}]"#),
                "secrets/shop/a": "k8s:enc:aescbc:v1:key1:data",
                "services/endpoints/default/kubernetes": object("10.0.0.1"),
            ]
            for (key, value) in objects { try await etcd.etcdctl("put", "/other/\(key)", value) }
            let machine = Self.machine([
                "/etc/kubernetes/manifests/kube-apiserver.yaml":
                    "{kind: Pod, spec: {containers: [{command: [kube-apiserver, --etcd-prefix=/other]}]}}",
                "/etc/kubernetes/manifests/etcd.yaml": "- --initial-cluster=a=https://10.0.0.1:2380",
                "/etc/kubernetes/admin.conf.before-1": "10.0.0.1",
                "/root/.kube/config": "server: https://10.0.0.1:6443",
            ])
            var saved = NodeFileSet()
            saved.node = "b"
            saved.files = [NodeFileSet.Entry()]
            saved.files[0].path = "/etc/kubernetes/manifests/kube-apiserver.yaml"
            saved.files[0].text = "--etcd-servers=https://10.0.0.1:2379"
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let own = Self.member("a", "10.0.0.2")
            let survey = KubeadmSurvey(
                machine: machine, own: own, remembered: [Self.member("a", "10.0.0.1")], sets: [saved])
            func steps(at url: String) async -> String {
                let seen = PeerSighting(member: own, cluster: 1, members: [own], servingURL: url)
                let group = ServingGroup.all(among: [seen])[0]
                return await survey.steps(in: group, by: PeerSurvey(engine: engine), hasActed: true).joined(
                    separator: "\n")
            }

            let text = await steps(at: etcd.members[0].clientURL)
            let edit = #"sed -i 's/\b10\.0\.0\.1\b/10.0.0.2/g'"#
            for part in [
                "`\(edit) /root/.kube/config`", "ConfigMap kube-public/cluster-info",
                "ConfigMap kube-system/kubeadm-config",
                "manage them: daemonsets kube-system/cilium.", "On worker, run `\(edit) /etc/kubernetes/*.conf",
                "On b, run `\(edit) /etc/kubernetes/manifests/kube-apiserver.yaml`", "the encrypted secrets",
            ] { #expect(text.contains(part), "\(part) is not in \(text)") }
            #expect(!text.contains("kube-proxy") && !text.contains("could not be read"), "\(text)")

            try await etcd.etcdctl("put", "/other/minions/worker", "k8s:enc:aescbc:v1:key1:data")
            #expect(await steps(at: etcd.members[0].clientURL).contains("could not be read (/other/minions/worker"))
        }
    }
}
