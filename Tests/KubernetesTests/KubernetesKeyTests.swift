import Etcd
import Kubernetes
import Testing

/// The keys of Kubernetes' objects, and their selection.
struct KubernetesKeyTests {
    @Test(
        "A key is split into resource, namespace and name, and is joined again",
        arguments: [
            ("/registry/pods/shop/web.1", "pods shop web.1"), ("/registry/namespaces/shop", "namespaces  shop"),
            ("/registry/services/specs/shop/web", "services shop web"), ("/registry/minions/a.b", "nodes  a.b"),
            ("/registry/services/endpoints/shop/web", "endpoints shop web"),
            ("/registry/example.com/widgets/shop/w", "widgets.example.com shop w"),
            ("/registry/example.com/ingress/w", "ingress.example.com  w"),
            ("/kubernetes.io/ingress/shop/web", "ingresses shop web"),
        ])
    func parts(text: String, parts: String) throws {
        let key = try #require(KubernetesKey(Array(text.utf8)))
        #expect("\(key.qualifiedResource) \(key.namespace) \(key.name)" == parts)
        #expect(key.bytes == Array(text.utf8))
    }

    @Test(
        "Other keys are no objects",
        arguments: [
            "/app/pods/a", "/registry/health", "/registry/pods/a/b/c", "/registry/pods/a/", "/registry/a.b/c",
            "/registry/services/web", "/registry/services//web", "/registry/pods//a", "/registry//a", "/registry/pods/",
        ])
    func others(text: String) {
        #expect(KubernetesKey(Array(text.utf8)) == nil)
    }

    @Test(
        "Reports group also the keys that are no objects",
        arguments: [
            ("/registry/pods/shop/a/b", "/registry/pods/", "/registry/pods/shop/"),
            ("/registry/pods//a", "/registry/pods/", "/registry/pods//"), ("/registry/health", "/registry/", ""),
            ("/openshift.io/services/specs/a/b", "/openshift.io/services/specs/", "/openshift.io/services/specs/a/"),
            ("/registry/a.b/c", "/registry/a.b/", ""), ("/registry/a.b/c/d", "/registry/a.b/c/", ""),
            ("/app/a.b/c/d/e", "/app/a.b/", ""), ("/registry", "", ""), ("", "", ""),
        ])
    func groups(key: String, prefix: String, namespace: String) {
        let lengths = Array(key.utf8).withUnsafeBytes { KeyGrouping.kubernetes.prefixLengths(of: $0) }
        #expect(key.prefix(lengths.prefix) == prefix)
        #expect(key.prefix(lengths.namespace) == namespace)
    }

    @Test(
        "A kind is named as kubectl takes it",
        arguments: [
            ("deployments/a/b", "Deployment", true), ("deployments/a/b", "deploy", true),
            ("deployments/a/b", "deployments.apps", true), ("deployments/a/b", "deployments.example.com", false),
            ("ingress/a/b", "Ingress", true), ("networkpolicies/a/b", "NetworkPolicy.networking.k8s.io", true),
            ("example.com/gateways/a/b", "Gateway", true), ("example.com/gateways/a/b", "gateways.example.org", false),
            ("services/endpoints/a/b", "svc", false), ("pods/a/b", "", false),
        ])
    func kinds(path: String, kind: String, isOfIt: Bool) {
        #expect(KubernetesKey(Array("/registry/\(path)".utf8))?.isOf(kind: kind) == isOfIt)
    }

    @Test("A namespace has its Namespace object, and nothing that only has its name")
    func selection() {
        var selection = KubernetesSelection()
        (selection.namespaces, selection.prefix) = (["shop"], "k8s/a")
        let keys = [
            "/k8s/a/namespaces/shop", "/k8s/a/pods/shop/a", "/k8s/a/pods/shop2/a", "/k8s/a/clusterroles/shop",
            "/k8s/a/pods/default/shop", "/k8s/a/example.com/shop/a", "/registry/pods/shop/a",
        ]
        #expect(keys.filter { selection.contains(Array($0.utf8)) } == Array(keys.prefix(2)))
    }
}
