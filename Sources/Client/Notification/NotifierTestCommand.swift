import Crypto
import Model

/// `lodestone notifier test`: sends a test message to the receiver of a notifier.
struct NotifierTestCommand: Command {
    var notifier = ""
    var timeout = Duration.seconds(60)
    var isDryRun: Bool = false
    var waits: Bool = true
    var connection = ConnectionOptions()

    static let name = "notifier test"
    static let summary = "Send a test message to the receiver of a notifier"
    static let discussion = """
        The controller sends the message, so the test also shows whether the controller can reach the receiver and
        whether the Secrets are right.
        """
    static let operands: [Operand<NotifierTestCommand>] = [
        Operand("NOTIFIER", \.notifier, completing: .records(EtcdNotifier.kind), "Name of the EtcdNotifier")
    ]
    static let options: [CommandOption<NotifierTestCommand>] =
        [
            CommandOption("wait", \.waits, "Wait until the message is delivered; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption("dry-run", \.isDryRun, "Check the request on the controller, but send no message"),
        ]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone notifier test on-call", "Find out whether \"on-call\" gets messages.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        let query = RecordQuery(EtcdNotifier.kind, namespace: nil, name: notifier)
        let id = Hex.encode(RandomBytes.make(count: 8))
        let record = try await client.change(query, dryRun: isDryRun) { (notifier: inout EtcdNotifier) in
            notifier.metadata.annotations[EtcdNotifier.testKey] = id
        }
        guard waits, !isDryRun else {
            try session.console.print("\(record.reference): test message requested\(isDryRun ? " (dry run)" : "")")
            return .success
        }
        let name: String = notifier
        let tested: EtcdNotifier = try await session.console.waiting(for: "the delivery") {
            try await FollowedRecord<EtcdNotifier>(
                client: client, query: query, limit: timeout,
                late: { _ in
                    "the controller has not sent the message within \(timeout.goText); see `lodestone get en \(shell: name)`"
                },
                gone: "etcdnotifier/\(name) was deleted during the test"
            ).follow(after: record) { latest, _ in latest.status.test?.id == id }.record
        }
        let test = tested.status.test ?? NotifierTest()
        guard test.isDelivered else { throw CommandFailure("the test message was not delivered: \(test.message)") }
        try session.console.print("etcdnotifier/\(name): \(test.message)")
        return .success
    }
}
