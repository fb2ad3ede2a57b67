import Transport

struct WriteParameters {
    /// The longest name of a field manager in bytes, as in Kubernetes.
    private static let managerLimit = 128

    /// Whether this is a dry run, which changes nothing.
    let isDryRun: Bool
    /// What the server does with unknown fields.
    let validation: FieldValidation
    /// The field manager: the name that the client sent, or else the name of its program.
    let manager: String
    /// Whether the client sent a name.
    let namesManager: Bool
    /// Whether to take fields from other managers; only for apply.
    let isForced: Bool

    /// Reads the parameters of a request.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - fallback: The field validation if the client does not choose one.
    /// - Throws: `.badRequest` for invalid values.
    init(_ request: HTTPServerRequest, validation fallback: FieldValidation) throws(APIStatus) {
        isDryRun = try Self.isDryRun(request.query.filter { $0.name == "dryRun" }.map(\.value))
        isForced = request.isOn("force")
        let given = request.query("fieldManager") ?? ""
        try Self.requireValid(manager: given)
        namesManager = !given.isEmpty
        manager = given.isEmpty ? Self.program(request) : given
        guard let text = request.query("fieldValidation"), !text.isEmpty else {
            validation = fallback
            return
        }
        guard let known = FieldValidation(rawValue: text) else {
            throw APIStatus(.badRequest, "fieldValidation must be Ignore, Warn or Strict, not \"\(text)\"")
        }
        validation = known
    }

    /// Creates the parameters of a write that the controller makes for a user.
    init(manager: String, isDryRun: Bool, isForced: Bool = false) {
        (self.manager, self.isDryRun, self.isForced) = (manager, isDryRun, isForced)
        (validation, namesManager) = (.strict, true)
    }

    static func requireValid(manager given: String) throws(APIStatus) {
        guard given.utf8.count <= Self.managerLimit, given.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw APIStatus(
                .badRequest, "fieldManager must have at most \(Self.managerLimit) bytes, without control characters")
        }
    }

    /// Returns the program's name from the user agent, such as `kubectl` from `kubectl/v1.32.5 (linux/amd64)`.
    private static func program(_ request: HTTPServerRequest) -> String {
        let name = (request.header("user-agent") ?? "").utf8.prefix { $0 != UInt8(ascii: "/") }
        let printable = name.filter { (0x20..<0x7F).contains($0) }.prefix(managerLimit)
        return printable.isEmpty ? "unknown" : String(decoding: printable, as: UTF8.self)
    }

    /// Whether a list of dry-run stages asks for a dry run.
    static func isDryRun(_ stages: [String]) throws(APIStatus) -> Bool {
        for stage in stages where stage != "All" && !stage.isEmpty {
            throw APIStatus(.badRequest, "dryRun must be \"All\", not \"\(stage)\"")
        }
        return stages.contains("All")
    }
}
