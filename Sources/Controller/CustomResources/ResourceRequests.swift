import Model
import Plans
import Pods
import Store

/// The requests to Kubernetes about one custom resource and its namespace.
struct ResourceRequests: Sendable {
    let api: KubernetesAPI
    let id: RecordID

    private var path: String {
        KubernetesAPI.path(of: id.kind.plural, apiVersion: id.kind.apiVersion, in: id.namespace) + "/\(id.name)"
    }

    private func path(of plural: String, _ name: String = "") -> String {
        KubernetesAPI.path(of: plural, apiVersion: "v1", in: id.namespace) + (name.isEmpty ? "" : "/\(name)")
    }

    // MARK: The resource

    func setFinalizers(_ names: [String], of resource: CustomResource) async throws(KubernetesError) -> CustomResource {
        let metadata: Value = ["resourceVersion": .string(resource.version), "finalizers": names.encoded]
        return CustomResource(try await api.send("PATCH", path, ["metadata": metadata], as: .mergePatch))
    }

    /// Removes Lodestone's finalizer from the resource as it is now; a watch that has ended lacks the last changes.
    func release(before deadline: ContinuousClock.Instant) async throws(KubernetesError) {
        while .now < deadline {
            // The role of the controller has no `get`, and an empty patch answers with the resource too.
            let resource: CustomResource = CustomResource(try await api.send("PATCH", path, [:], as: .mergePatch))
            guard resource.hasFinalizer else { return }
            do throws(KubernetesError) {
                _ = try await setFinalizers(resource.foreignFinalizers, of: resource)
                return
            } catch {
                guard error.status == 409 else { throw error }
            }
        }
    }

    func annotate(_ resource: CustomResource, with annotations: [String: String]) async throws(KubernetesError)
        -> CustomResource
    {
        let metadata: Value = ["resourceVersion": .string(resource.version), "annotations": annotations.encoded]
        return CustomResource(try await api.send("PATCH", path, ["metadata": metadata], as: .mergePatch))
    }

    func setStatus(_ status: Value, of resource: CustomResource) async throws(KubernetesError) -> CustomResource {
        let document: Value = [
            "apiVersion": .string(id.kind.apiVersion), "kind": .string(id.kind.name), "status": status,
            "metadata": ["name": .string(id.name), "resourceVersion": .string(resource.version)],
        ]
        return CustomResource(try await api.send("PUT", "\(path)/status", document))
    }

    /// When the definition of the kind was created; nil if it is being deleted, or if Kubernetes refuses to say it.
    func definitionTime() async throws(KubernetesError) -> Timestamp? {
        let all: String = KubernetesAPI.path(
            of: "customresourcedefinitions", apiVersion: "apiextensions.k8s.io/v1", in: nil)
        do throws(KubernetesError) {
            let metadata: Value = try await api.send("GET", "\(all)/\(id.kind.qualifiedPlural)")["metadata"] ?? [:]
            guard metadata["deletionTimestamp"] == nil else { return nil }
            return metadata["creationTimestamp"]?.string.flatMap { Timestamp($0) }
        } catch {
            guard error.status == 403 || error.status == 404 else { throw error }
            return nil
        }
    }

    /// Whether the namespace is being deleted; false if Kubernetes refuses to say it.
    func isNamespaceDeleted() async throws(KubernetesError) -> Bool {
        let all: String = KubernetesAPI.path(of: "namespaces", apiVersion: "v1", in: nil)
        do throws(KubernetesError) {
            return try await api.send("GET", "\(all)/\(id.namespace)")[path: "metadata", "deletionTimestamp"] != nil
        } catch {
            guard error.status == 403 || error.status == 404 else { throw error }
            return error.status == 404
        }
    }

    // MARK: Secrets

    /// Nil if it does not exist.
    func secret(_ name: String) async throws(KubernetesError) -> Value? {
        do throws(KubernetesError) {
            return try await api.send("GET", path(of: "secrets", name))
        } catch {
            guard error.status == 404 else { throw error }
            return nil
        }
    }

    func createSecret(_ document: Value) async throws(KubernetesError) -> Value {
        try await api.send("POST", path(of: "secrets"), document)
    }

    func patchSecret(_ name: String, _ patch: Value) async throws(KubernetesError) -> Value {
        try await api.send("PATCH", path(of: "secrets", name), patch, as: .mergePatch)
    }

    func deleteSecret(_ name: String, uid: String) async throws(KubernetesError) {
        try await api.send("DELETE", path(of: "secrets", name), ["preconditions": ["uid": .string(uid)]])
    }

    // MARK: Events

    /// Records an event of the mirror itself.
    func record(_ event: MirrorWarning, about resource: CustomResource) async {
        var shown: Event = Event()
        shown.metadata.generateName = "\(id.name.prefix(200))."
        (shown.type, shown.reason) = ("Warning", event.reason)
        shown.message = String(event.message.prefix(1024))
        (shown.firstTimestamp, shown.lastTimestamp) = (Timestamp.now.wholeSeconds, Timestamp.now.wholeSeconds)
        await record(shown, about: resource)
    }

    /// Creates an event or counts it again; one that Kubernetes refuses is dropped, as by every controller.
    func record(_ event: Event, about resource: CustomResource) async {
        var (shown, subject): (Event, ObjectReference) = (event, ObjectReference())
        shown.metadata = ObjectMeta(name: event.metadata.name, namespace: id.namespace)
        shown.metadata.generateName = event.metadata.generateName
        (subject.apiVersion, subject.kind) = (id.kind.apiVersion, id.kind.name)
        (subject.namespace, subject.name, subject.uid) = (id.namespace, id.name, resource.uid)
        (shown.involvedObject, shown.source.component, shown.reportingComponent) = (subject, "lodestone", "")
        do throws(KubernetesError) {
            try await api.send("POST", path(of: "events"), shown.document)
        } catch {
            guard error.status == 409 else { return }
            _ = try? await api.send("PATCH", path(of: "events", event.metadata.name), shown.document, as: .mergePatch)
        }
    }
}
