import Model

/// The scale subresource (`autoscaling/v1 Scale`), with which `kubectl scale` reads and writes the size of a cluster.
///
/// It maps two fields of the record.
enum Scale {
    static let group = "autoscaling"
    static let version = "v1"
    static let kind = "Scale"
    static let apiVersion = "\(group)/\(version)"

    private static let ownName = "spec.size"
    private static let name = "spec.replicas"

    static func isOffered(by kind: Kind) -> Bool { kind == EtcdCluster.kind }

    /// Returns the scale of a record: the desired size, and the current number of voting members.
    static func document(of record: Value) -> Value {
        var metadata = Value.Members()
        for field in ["name", "namespace", "uid", "resourceVersion", "creationTimestamp"] {
            metadata[field] = record[path: "metadata", field]
        }
        let members = record[path: "status", "members"]?.array ?? []
        let present = members.count { member in
            // A planned member does not exist yet and is not counted; a member that does not respond exists.
            member["role"]?.string != MemberRole.learner.rawValue
                && member["phase"]?.string != MemberPhase.pending.rawValue
        }
        return [
            "kind": .string(kind), "apiVersion": .string(apiVersion), "metadata": .object(metadata),
            // An imported cluster has no `spec.size`, so the current number is also the desired one.
            "spec": ["replicas": record[path: "spec", "size"] ?? .integer(Int64(present))],
            "status": ["replicas": .integer(Int64(present))],
        ]
    }

    /// Returns a scale as a table for `kubectl get --subresource=scale`, with the columns of Kubernetes.
    static func table(of scale: Value, at moment: Timestamp) -> Value {
        let columns: [(name: String, type: String, description: String)] = [
            ("Name", "string", "The name of the record."), ("Desired", "integer", "The desired number of members."),
            ("Available", "integer", "The current number of voting members."),
            ("Age", "string", "The time since the record was created."),
        ]
        let metadata = scale["metadata"] ?? [:]
        let created = metadata["creationTimestamp"]?.string.flatMap { Timestamp($0) } ?? moment
        let row: Value = [
            "cells": [
                metadata["name"] ?? "", scale[path: "spec", "replicas"] ?? 0, scale[path: "status", "replicas"] ?? 0,
                .string((moment - created).ageText),
            ],
            "object": ["kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": metadata],
        ]
        return [
            "kind": "Table", "apiVersion": "meta.k8s.io/v1",
            "metadata": ["resourceVersion": metadata["resourceVersion"] ?? ""],
            "columnDefinitions": .array(
                columns.map { column in
                    [
                        "name": .string(column.name), "type": .string(column.type),
                        "format": column.name == "Name" ? "name" : "", "description": .string(column.description),
                        "priority": 0,
                    ]
                }), "rows": [row],
        ]
    }

    /// Returns a record with the size and the conditions of a written scale.
    ///
    /// - Throws: `.invalid` for a scale without a number of replicas.
    static func record(_ record: Value, scaledBy scale: Value, of kind: Kind) throws(APIStatus) -> Value {
        let replicas = scale[path: "spec", "replicas"] ?? .null
        guard replicas.integer != nil else {
            let problem =
                replicas == .null
                ? FieldProblem("spec.replicas", .required, "must be given")
                : FieldProblem("spec.replicas", .invalid, "must be a whole number, not \(replicas.typeName)")
            let name = record[path: "metadata", "name"]?.string ?? ""
            throw APIStatus(InvalidRecord(kind: kind.name, name: name, problems: [problem]), of: kind)
        }
        var scaled = record
        // An unchanged scale can be written back, also for a record without `spec.size`.
        if document(of: record)[path: "spec", "replicas"] != replicas {
            scaled = record.merging(patch: ["spec": ["size": replicas]])
        }
        var metadata = scaled["metadata"] ?? [:]
        for field in ["uid", "resourceVersion"] {
            metadata[field] = scale[path: "metadata", field]
        }
        scaled["metadata"] = metadata
        return scaled
    }

    /// Converts an error to the field names of the scale: its clients know `spec.replicas`, not `spec.size`.
    static func renamed(_ status: APIStatus) -> APIStatus {
        var details = status.details
        details?.causes = (status.details?.causes ?? []).map { problem in
            problem.path == "spec.size" ? FieldProblem("spec.replicas", problem.reason, problem.message) : problem
        }
        details?.conflicts = (status.details?.conflicts ?? []).map { conflict in
            var conflict = conflict
            let size = FieldSet(isOwned: true)
            if conflict.fields[.member("spec")][.member("size")].isOwned {
                conflict.fields[.member("spec")][.member("size")] = FieldSet()
                conflict.fields[.member("spec")][.member("replicas")] = size
            }
            return conflict
        }
        return APIStatus(status.reason, status.message.replacing(ownName, with: name), details: details)
    }
}
