package import Model

/// A stored object as a manifest that `kubectl apply` takes: without what the API server and controllers assign.
package struct KubernetesManifest: Sendable {
    /// The manifest; nil if it would be incomplete.
    package let document: Value?
    /// The fields of the manifest that have no name here.
    package let unknownFields: [String]

    private static let assigned: [String] = [
        "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
        "selfLink", "managedFields", "ownerReferences",
    ]
    private static let annotations: [String] = [
        "kubectl.kubernetes.io/last-applied-configuration", "deployment.kubernetes.io/revision",
        "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller", "kubernetes.io/service-account.uid",
    ]
    /// The labels with the uid of a Job.
    private static let jobLabels: [String] = ["controller-uid", "batch.kubernetes.io/controller-uid"]

    package init(_ object: StoredObjectValue) {
        unknownFields = object.unknownFields.filter { !$0.hasPrefix("status.") }
        guard unknownFields.isEmpty else {
            document = nil
            return
        }
        var manifest = ServedVersion.of(object)
        manifest.remove(["status"], at: [])
        manifest.remove(Self.assigned, at: ["metadata"])
        manifest.remove(Self.annotations, at: ["metadata", "annotations"])
        if let finalizers = manifest[path: "metadata", "finalizers"]?.array {
            // A deletion adds these two.
            manifest["metadata"]?["finalizers"] = .array(
                finalizers.filter { $0 != "foregroundDeletion" && $0 != "orphan" })
        }
        switch (object.apiVersion, object.kind) {
        case ("v1", "Service") where manifest[path: "spec", "clusterIP"] != "None":
            manifest.remove(["clusterIP", "clusterIPs"], at: ["spec"])
        case ("v1", "Pod"): manifest.remove(["nodeName", "ephemeralContainers"], at: ["spec"])
        case ("v1", "PersistentVolume"): manifest.remove(["uid", "resourceVersion"], at: ["spec", "claimRef"])
        // The token contains the uid of its ServiceAccount. Kubernetes issues a new one.
        case ("v1", "Secret") where manifest["type"] == "kubernetes.io/service-account-token":
            manifest.remove(["data"], at: [])
        case ("batch/v1", "Job") where manifest[path: "spec", "manualSelector"] != true:
            manifest.remove(["selector"], at: ["spec"])
            manifest.remove(Self.jobLabels, at: ["metadata", "labels"])
            manifest.remove(Self.jobLabels, at: ["spec", "template", "metadata", "labels"])
        default: break
        }
        document = manifest
    }
}

extension Value {
    /// Removes members of the object at a path, and labels or annotations that are empty then.
    fileprivate mutating func remove(_ names: [String], at path: ArraySlice<String>) {
        guard let first = path.first else {
            for name in names where self[name] != nil { self[name] = nil }
            return
        }
        guard var inner = self[first] else { return }
        inner.remove(names, at: path.dropFirst())
        self[first] = inner
        if ["labels", "annotations"].contains(first), inner.isVacant { remove([first], at: []) }
    }
}
