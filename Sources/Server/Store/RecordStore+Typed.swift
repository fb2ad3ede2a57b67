public import Model

/// Typed access to the store.
extension RecordStore {
    /// Returns the record of this type and name.
    ///
    /// - Throws: `.notFound`; `.invalid` when the stored document does not match the type.
    public func get<Object: Resource>(
        _ type: Object.Type, named name: String, in namespace: String = ""
    ) async throws(StoreError) -> Object {
        try await get(RecordID(Object.kind, namespace: namespace, name: name)).decoded(as: Object.self)
    }

    /// Returns the record of this type and name, or nil if it does not exist; all other failures are thrown.
    ///
    /// - Throws: `.invalid` when the stored document does not match the type.
    public func find<Object: Resource>(
        _ type: Object.Type, named name: String, in namespace: String = ""
    ) async throws(StoreError) -> Object? {
        do throws(StoreError) {
            return try await get(type, named: name, in: namespace)
        } catch {
            guard case .notFound = error else { throw error }
            return nil
        }
    }

    /// Returns all records of this type with these labels, in one or all namespaces; ordered by namespace and name.
    ///
    /// - Throws: `.invalid` when a stored document does not match the type.
    public func list<Object: Resource>(
        _ type: Object.Type, in namespace: String? = nil, labels: [String: String] = [:]
    ) async throws(StoreError) -> [Object] {
        let query = StoreQuery(Object.kind, namespace: namespace, labels: LabelSelector(matching: labels))
        let found = try await records(query)
        var objects: [Object] = []
        objects.reserveCapacity(found.count)
        for record in found { objects.append(try record.decoded(as: Object.self)) }
        return objects
    }

    /// Creates a record; see ``create(_:kind:isTrial:provided:)``.
    ///
    /// - Returns: the record as stored.
    /// - Throws: `.alreadyExists`, `.notFound` for its namespace, `.conflict`.
    @discardableResult
    public func create<Object: Resource>(_ object: Object) async throws(StoreError) -> Object {
        try await create(object.document, kind: Object.kind).decoded(as: Object.self)
    }

    /// Replaces a record except for its status; see ``update(_:kind:isTrial:provided:)``.
    ///
    /// - Returns: the record as stored.
    /// - Throws: `.notFound`, `.conflict` when the record has changed since it was read, `.invalid`.
    @discardableResult
    public func update<Object: Resource>(_ object: Object) async throws(StoreError) -> Object {
        try await update(object.document, kind: Object.kind).decoded(as: Object.self)
    }

    /// Creates or updates a record as declared; see ``apply(_:kind:isTrial:)``.
    ///
    /// - Returns: the record as stored.
    /// - Throws: what ``create(_:)`` and ``update(_:)`` throw.
    @discardableResult
    public func apply<Object: Resource>(_ object: Object) async throws(StoreError) -> Object {
        try await apply(object.document, kind: Object.kind).decoded(as: Object.self)
    }

    /// Replaces only the status of a record; see ``updateStatus(_:kind:isTrial:)``.
    ///
    /// - Returns: the record as stored.
    /// - Throws: `.notFound`, `.conflict` when the record has changed since it was read.
    @discardableResult
    public func updateStatus<Object: SpecifiedResource>(_ object: Object) async throws(StoreError) -> Object {
        try await updateStatus(object.document, kind: Object.kind).decoded(as: Object.self)
    }

    /// Deletes this record and the records it owns; a newer record with the same name is not deleted.
    ///
    /// - Throws: `.notFound`; `.conflict` when the record of this name has another uid.
    @discardableResult
    public func delete(_ object: some Resource) async throws(StoreError) -> Deletion {
        let uid = object.metadata.uid
        return try await delete(RecordID(of: object), uid.isEmpty ? DeleteOptions() : DeleteOptions(uid: uid))
    }

    /// Stores the result of a reconcile pass over `base`: the status, and the changes to labels, annotations and
    /// finalizers.
    ///
    /// These changes are merged with changes that users made since `base`.
    ///
    /// Only the control loop calls this.
    ///
    /// - Returns: the record as stored, or its last state when its last finalizer was removed.
    /// - Throws: `.notFound` when the record was deleted, also when another record has its name now.
    package func writeBack<Object: SpecifiedResource>(
        _ object: Object, since base: Object
    ) async throws(StoreError) -> Record {
        try await writeBack(RecordDraft(statusOf: object), since: base.metadata)
    }
}
