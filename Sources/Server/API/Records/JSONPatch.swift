package import Model

/// A list of operations that change a document (RFC 6902); each one works on the result of the previous ones.
///
/// Errors use the words of Kubernetes' patch library where it has the same error.
package struct JSONPatch {
    /// The reason why a patch cannot be applied.
    package enum Failure: Error, Equatable {
        /// The patch is not valid.
        case malformed(String)
        /// The patch does not match the document.
        case rejected(String)
        /// The patch needs too much work or creates too many bytes.
        case tooLarge(String)
    }

    struct Operation {
        enum Action: String {
            case add, remove, replace, move, copy, test
        }

        let action: Action
        let path: JSONPointer
        /// The source of `move` and `copy`.
        let from: JSONPointer?
        /// The value of `add`, `replace` and `test`.
        let value: Value
    }

    /// The largest number of operations in one patch, as in Kubernetes.
    package static let operationLimit = 10_000
    /// The largest number of JSON bytes that all `copy` operations may add, as in Kubernetes: the limit of a request
    /// body.
    package static let copyLimit = 3 << 20
    /// The deepest nesting of a document, as for documents in request bodies.
    static let depthLimit = 200
    /// The largest number of members and elements that all operations may pass; such a patch takes seconds.
    static let stepLimit = 20_000_000

    let operations: [Operation]

    /// Parses a patch.
    ///
    /// - Throws: `.malformed` for an invalid list of operations; `.tooLarge` for too many of them.
    package init(_ document: Value) throws(Failure) {
        guard let elements = document.array else {
            throw .malformed("a JSON patch must be a list of operations, not \(document.typeName)")
        }
        guard elements.count <= Self.operationLimit else {
            throw .tooLarge(
                "The allowed maximum operations in a JSON patch is \(Self.operationLimit), got \(elements.count)")
        }
        var operations: [Operation] = []
        for (index, element) in elements.enumerated() {
            operations.append(try Self.operation(element, index))
        }
        self.operations = operations
    }

    private static func operation(_ element: Value, _ index: Int) throws(Failure) -> Operation {
        guard element.members != nil, let name = element["op"]?.string else {
            throw .malformed("operation \(index) of the JSON patch must be an object with \"op\" and \"path\"")
        }
        guard let action = Operation.Action(rawValue: name) else {
            throw .malformed("operation \(index) of the JSON patch has the unknown op \"\(name)\"")
        }
        func pointer(_ field: String) throws(Failure) -> JSONPointer {
            guard let text = element[field]?.string, let pointer = JSONPointer(text) else {
                throw .malformed("operation \(index) (\(name)) of the JSON patch needs a JSON pointer as \"\(field)\"")
            }
            guard pointer.steps.count <= depthLimit else {
                throw .malformed("operation \(index) (\(name)) of the JSON patch points too deep")
            }
            return pointer
        }
        let path = try pointer("path")
        var from: JSONPointer?
        var value = Value.null
        switch action {
        case .move, .copy: from = try pointer("from")
        case .add, .replace, .test:
            guard let given = element["value"] else {
                throw .malformed("operation \(index) (\(name)) of the JSON patch needs a \"value\"")
            }
            value = given
        case .remove: break
        }
        return Operation(action: action, path: path, from: from, value: value)
    }

    /// Returns the document after all operations; if one fails, the original document is unchanged.
    ///
    /// - Throws: `.rejected` when an operation does not match the document; `.tooLarge` when a limit is exceeded.
    package func applied(to document: Value) throws(Failure) -> Value {
        var state = JSONPatchState(document)
        for operation in operations {
            let (action, path) = (operation.action, operation.path)
            switch action {
            case .add: try state.add(operation.value, at: path, action)
            case .remove: _ = try state.remove(at: path, action)
            case .replace: try state.replace(operation.value, at: path)
            case .test:
                let found = try state.value(at: path, action, orNull: operation.value == .null)
                guard Self.areEqual(found, operation.value) else {
                    throw .rejected("testing value \(path) failed: test failed")
                }
            case .move, .copy:
                guard let from = operation.from else { continue }
                if action == .copy {
                    let value = try state.value(at: from, action)
                    try state.noteCopy(of: value)
                    try state.add(value, at: path, action)
                } else if path != from {
                    guard !path.isWithin(from) else {
                        throw .rejected("move operation does not apply: \(path) is inside \(from)")
                    }
                    try state.add(try state.remove(at: from, action), at: path, action)
                }
            }
        }
        return state.document
    }

    /// Whether two JSON values are equal; numbers are compared by value, so that `1` equals `1.0`.
    private static func areEqual(_ left: Value, _ right: Value) -> Bool {
        switch (left, right) {
        case (.integer(let whole), .double(let number)), (.double(let number), .integer(let whole)):
            Double(whole) == number
        case (.array(let left), .array(let right)):
            left.count == right.count && zip(left, right).allSatisfy { areEqual($0, $1) }
        case (.object(let left), .object(let right)):
            left.count == right.count
                && left.allSatisfy { key, value in right[key].map { areEqual(value, $0) } ?? false }
        default: left == right
        }
    }
}
