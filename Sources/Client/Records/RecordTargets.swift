import Model

/// The records that a command line names: `ec`, `ec orders invoices`, `ec/orders eb/first`, `ec,eb` or `all`.
struct RecordTargets {
    /// A kind with the name of a record; without a name, all records of the kind.
    struct Target {
        let kind: RegisteredKind
        let name: String?
    }

    let targets: [Target]

    /// Parses the arguments of a command.
    ///
    /// - Throws: `UsageError` with the name of the command.
    init(_ arguments: [String], command: String) throws(UsageError) {
        do {
            targets = try Self.parse(arguments)
        } catch let error as UsageError {
            throw UsageError(error.message, command: command)
        } catch {
            throw UsageError("\(error)", command: command)
        }
    }

    /// Parses the arguments of a command; a first word that is no kind can be the name of an existing cluster.
    ///
    /// - Throws: `UsageError` with the name of the command.
    static func read(
        _ arguments: [String], command: String, asking options: ConnectionOptions, in session: Session
    ) async throws -> RecordTargets {
        guard let first = arguments.first, isName(first) else { return try RecordTargets(arguments, command: command) }
        var remark: String = ""
        // Without a controller the word is reported as a kind.
        if let connection = try? await options.connect(in: session.silent) {
            do {
                _ = try await connection.client.get(
                    RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: first))
                return try RecordTargets(clusters(arguments), command: command)
            } catch let error as APIError {
                remark =
                    error.isNotFound
                    ? "\nthere is also no cluster \"\(first)\" in namespace \(connection.namespace)"
                    : "\nwhether a cluster has this name is unknown: \(error)"
            }
        }
        do throws(UsageError) {
            return try RecordTargets(arguments, command: command)
        } catch {
            throw UsageError(error.message + remark, command: command)
        }
    }

    /// Whether a word is neither a kind nor `KIND/NAME`, so that it can only be the name of a cluster.
    static func isName(_ word: String) -> Bool {
        !word.contains("/") && !word.contains(",") && (try? kinds(word)) == nil
    }

    /// Returns names of clusters as `ec/NAME`.
    static func clusters(_ names: [String]) -> [String] { names.map { $0.contains("/") ? $0 : "ec/\($0)" } }

    /// Checks that a change concerns named records or those of a selector, and never all records of a kind.
    func requireNames(or selector: String?, command: String) throws(UsageError) {
        guard let selector else {
            guard !areNamed else { return }
            throw UsageError(
                "name the records to \(command), or select them with -l; all records of a kind are never changed at once",
                command: command)
        }
        guard targets.allSatisfy({ $0.name == nil }) else {
            throw UsageError("give either names or -l, not both", command: command)
        }
        guard selector.contains(where: { $0.isLetter || $0.isNumber }) else {
            throw UsageError("-l has no label; perhaps a variable in the command has no value", command: command)
        }
    }

    /// Returns a query for each named record, or for each record that has the labels of a selector.
    func queries(selectedBy selector: String?, _ connection: Connection, _ session: Session) async throws
        -> [RecordQuery]
    {
        var queries: [RecordQuery] = targets.map {
            RecordQuery($0.kind.kind, namespace: connection.namespace, name: $0.name)
        }
        guard let selector else { return queries }
        for index in queries.indices { queries[index].labelSelector = selector }
        var found: [RecordQuery] = []
        for query in queries {
            found += try await connection.client.list(query).items.map {
                RecordQuery(query.kind, namespace: query.namespace, name: $0[path: "metadata", "name"]?.string ?? "")
            }
        }
        if found.isEmpty { try session.console.note(RecordPrinter.nothing(queries)) }
        return found
    }

    var areNamed: Bool { targets.allSatisfy { $0.name != nil } }

    private static func parse(_ arguments: [String]) throws -> [Target] {
        guard let first = arguments.first else { throw UsageError("name a kind, such as \"ec\" or \"etcdcluster\"") }
        if first.contains("/") {
            return try arguments.map { argument in
                let parts = argument.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
                guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else {
                    throw UsageError("\"\(argument)\" is not valid; use KIND/NAME, such as \"ec/orders\"")
                }
                return Target(kind: try .find(parts[0]), name: parts[1])
            }
        }
        let names = arguments.dropFirst()
        if let wrong = names.first(where: { $0.contains("/") }) {
            throw UsageError("\"\(wrong)\" is not a name; use either KIND NAME... or KIND/NAME...")
        }
        let kinds = try first.split(separator: ",").flatMap { try Self.kinds(String($0)) }
        guard !names.isEmpty else { return kinds.map { Target(kind: $0, name: nil) } }
        guard kinds.count == 1 else { throw UsageError("names can be given for one kind only") }
        return names.map { Target(kind: kinds[0], name: $0) }
    }

    private static func kinds(_ word: String) throws -> [RegisteredKind] {
        let category = RegisteredKind.all.filter { $0.kind.categories.contains(word) }
        return category.isEmpty ? [try .find(word)] : category
    }
}
