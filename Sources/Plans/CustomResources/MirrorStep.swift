package import Model

/// Decides the next write for a custom resource and its record: a pure function of both.
///
/// Kubernetes owns the spec, and the store everything else. Only a deletion timestamp deletes a record; a
/// missing resource leaves it *detached*, and working.
/// A gateway or a migration that ``RecordProtection`` keeps is deleted as soon as no client can need it.
///
/// Custom resources are not the store itself, because they could not commit several records in one order under the
/// leader's term, and repairs would stop with the API server. An APIService would make each restart of the controller a
/// fault of the whole Kubernetes cluster.
package struct MirrorStep {
    private let facts: MirrorFacts
    private let now: Timestamp

    package init(_ facts: MirrorFacts, now: Timestamp) { (self.facts, self.now) = (facts, now) }

    /// The next effect; nil at the end of the pass.
    package var effect: MirrorEffect? {
        guard let resource = facts.resource else {
            return first([detachment(), isPostponed && RecordProtection(facts).cause == nil ? deletion : nil])
        }
        guard !resource.isDeleting else { return removal(of: resource) }
        let status: ResourceStatus = ResourceStatus(facts, resource, now: now)
        guard facts.pool != nil else {
            return first((resource.hasFinalizer ? [status.unattended, release(resource, nil)] : []) + [detachment()])
        }
        guard resource.hasFinalizer else {
            return first([.setFinalizers(resource.finalizers + [CustomKind.finalizer], [])])
        }
        let (manifest, secrets) = (RecordManifest(facts, resource), ReferencedSecrets(facts))
        let obstacle: Condition? = manifest.obstacle
        if obstacle == nil, let copy = first(secrets.copies) { return copy }
        // Without its Secrets, a record could get a random password in place of the user's.
        var refusal: Condition? = obstacle ?? secrets.refusal
        // Members that have lost their record must not wait for a Secret that was lost with it.
        if manifest.isDue, facts.record != nil || !resource.hadRecord { refusal = refusal ?? secrets.absence }
        if refusal == nil, manifest.isDue, let write = first([manifest.write]) {
            return write
        }
        let clients: ClientSecrets = ClientSecrets(facts)
        return first(clients.effects) ?? first(status.writes(refusal: refusal, clients))
    }

    /// When the next pass is due, if Secrets are read at this interval; nil if only a change needs one.
    ///
    /// The objects of a chart arrive in any order, so a refusal is tried again, soon at first.
    package func pause(atMost interval: Duration) -> Duration? {
        if isPostponed { return min(interval, .seconds(10)) }
        guard let resource = facts.resource, facts.pool != nil || resource.isDeleting else { return nil }
        let accepted: Condition? = resource.conditions[CustomKind.accepted]
        guard accepted?.status == .false, let since = accepted?.lastTransitionTime else { return interval }
        return min(interval, max(.seconds(2), now - since))
    }

    /// The finding about a resource that waits for a person, or a record that works without one; nil for all others.
    package var finding: Finding? { stoppedWork ?? detached }

    /// Only the mirror sees these conditions; finished work whose record is gone needs no action.
    private var stoppedWork: Finding? {
        guard let resource = facts.resource, !resource.isDeleting, facts.pool != nil,
            resource.conditions[CustomKind.accepted]?.reason != "RecordRemoved"
        else { return nil }
        let stopped: Condition? = resource.conditions.first {
            $0.type == CustomKind.accepted && $0.status == .false
                || $0.type == .ready && $0.reason == ClientRoute.lostReason
        }
        guard let stopped, let since = stopped.lastTransitionTime, now - since >= .seconds(300) else { return nil }
        let edit: ShellCommand = "kubectl -n \(facts.namespace) edit \(facts.kind.singular)/\(facts.name)"
        return Finding(
            .workStopped, .warning,
            "the custom resource \(facts.kind.name) \(facts.namespace)/\(facts.name) waits (\(stopped.reason)): "
                + stopped.message,
            remedy: "Correct its manifest, or run \(edit).")
    }

    private var detached: Finding? {
        guard let origin = facts.origin, origin.isDetached, !facts.isRecordDeleting else { return nil }
        let own: String = "\(facts.kind.singular)/\(facts.name)"
        let force: [String] = facts.kind == EtcdCluster.kind ? ["--unprotect"] : []
        let cause: String = isPostponed ? RecordProtection(facts).cause.map { ": \($0)" } ?? "" : ""
        return Finding(
            .detached, .info,
            "\(facts.kind.name) \(facts.namespace)/\(facts.name) keeps working without a custom resource"
                + (facts.kind == EtcdCluster.kind ? ", so no client Secret is renewed in its namespace" : cause),
            remedy:
                "Apply its manifest in Kubernetes, or delete it with \(facts.metadata.command("delete \(own) \(force)")). "
                + "To keep it so, run \(facts.metadata.command("annotate \(own) \(RecordOrigin.key + "-")")).")
    }

    private func first(_ effects: [MirrorEffect?]) -> MirrorEffect? {
        effects.compactMap(\.self).first { !facts.done.contains($0.subject) && facts.failures[$0.subject] == nil }
    }

    /// Whether the resource is gone, and the deletion of its record waits.
    private var isPostponed: Bool { facts.resource == nil && facts.needsNeighbours && !facts.isRecordDeleting }

    private var deletion: MirrorEffect {
        let uid: String = facts.record?[path: "metadata", "uid"]?.string ?? ""
        return .write(MirroredWrite(.delete(uid: uid), of: facts.kind, named: facts.name, in: facts.namespace))
    }

    /// Opens a record to commands and to a later resource.
    private func detachment(isDeleted: Bool = false) -> MirrorEffect? {
        guard var origin = facts.origin, !origin.isDetached || isDeleted && !origin.isDeleted else { return nil }
        (origin.isDetached, origin.isDeleted) = (true, isDeleted)
        return .setOrigin(origin)
    }

    /// Deletes the record if that is meant and allowed, and lets the resource go in any case, or its namespace would hang.
    private func removal(of resource: CustomResource) -> MirrorEffect? {
        guard resource.hasFinalizer else { return first([detachment()]) }
        guard facts.isOwnRecord, !facts.isRecordDeleting else { return first([release(resource, nil)]) }
        var cause: String? =
            facts.isDefinitionDeleted
            ? "it goes with its CustomResourceDefinition"
            : facts.pool == nil
                ? "no pool has its namespace"
                : facts.failures[.spec].map { "its last spec was refused: \($0)" } ?? facts.failures[.deletion]
        if cause == nil {
            // The last edit may have changed what protects the data.
            let manifest: RecordManifest = RecordManifest(facts, resource)
            let update: MirrorEffect? = facts.isApplied || manifest.obstacle != nil ? nil : manifest.write
            if let next = first([update, detachment(isDeleted: true)]) { return next }
            cause = RecordProtection(facts).cause.map {
                "\($0). To delete it, set the annotation \(RecordProtection.key)=true before you delete the resource"
            }
        }
        guard let cause else { return first([deletion]) }
        let event: MirrorWarning = MirrorWarning(
            reason: "Detached", message: "the record stays and keeps working: \(cause)")
        let orphans: [MirrorEffect] = facts.isDefinitionDeleted ? ClientSecrets(facts).orphanings : []
        return first([detachment()] + orphans + [release(resource, event)])
    }

    private func release(_ resource: CustomResource, _ event: MirrorWarning?) -> MirrorEffect? {
        guard resource.hasFinalizer else { return nil }
        return .setFinalizers(resource.foreignFinalizers, event.map { [$0] } ?? [])
    }
}
