package import Model
package import Store
package import Telemetry

/// The result of a pass, including that of storing the record.
package enum PassVerdict {
    case settled
    case again(after: Duration, because: String)
    /// Another write came first. That is no failure, but the delay grows as after one.
    case outdated
    case failed(any Error)
    case terminal(any Error)
    case gone
    case stopped

    package init(_ result: Result<Outcome, any Error>) {
        switch result {
        case .success(.settled): self = .settled
        case .success(.again(let delay, let reason)): self = .again(after: delay, because: reason)
        case .failure(let error as TerminalError): self = .terminal(error)
        case .failure(let error): self = .failed(error)
        }
    }
}

/// Gives the passes of a loop their time limit, their metrics and their lines in the log.
package final class PassRunner<Time: Clock>: Sendable where Time.Duration == Duration {
    let metrics: LoopMetrics
    private let options: LoopOptions
    private let limits: TimeLimits<Time>
    private let clock: Time
    private let logger: Logger

    /// `kind` is the label of the metrics; `counts` returns how many records wait, run and have a timer.
    package init(
        of kind: String, _ options: LoopOptions, clock: Time, logger: Logger, metrics: MetricsRegistry,
        counts: @escaping @Sendable () -> (Int, Int, Int)
    ) {
        self.metrics = LoopMetrics(metrics, kind: kind, counts: counts)
        self.options = options
        self.clock = clock
        self.logger = logger
        limits = TimeLimits(options.timeout, clock: clock)
    }

    /// Cancels late passes until the task is cancelled.
    package func enforceLimit() async { await limits.run() }

    package func began(late: Duration) { metrics.began(late: late) }

    /// Runs one pass, and returns what its queue does next.
    package func run(on id: RecordID, _ pass: () async -> PassVerdict) async -> WorkQueue<RecordID, Time>.Result {
        let name: String = String(UInt32.random(in: 0 ... .max), radix: 36)
        return await LogContext.with(["record": .describing(id), "pass": .text(name)]) {
            let start: Time.Instant = clock.now
            let verdict: PassVerdict = await pass()
            conclude(verdict, took: start.duration(to: clock.now))
            return next(after: verdict)
        }
    }

    /// Runs the part of a pass that has the time limit, and returns the changed value also after an error.
    ///
    /// Work that exceeds the limit is cancelled, and counts as failed whatever it returns.
    package func limited<Object: Sendable>(
        _ base: Object, _ change: @escaping @Sendable (inout Object) async throws -> Outcome
    ) async -> (Object, Result<Outcome, any Error>) {
        let work: Task<(Object, Result<Outcome, any Error>), Never> = Task {
            var object: Object = base
            do {
                let outcome: Outcome = try await change(&object)
                return (object, .success(outcome))
            } catch {
                return (object, .failure(error))
            }
        }
        let number: UInt64 = limits.begin { work.cancel() }
        let (object, result): (Object, Result<Outcome, any Error>) = await withTaskCancellationHandler {
            await work.value
        } onCancel: {
            work.cancel()
        }
        return (object, limits.end(number) ? result : .failure(PassTimeout(limit: options.timeout)))
    }

    /// Counts and logs the end of every pass.
    private func conclude(_ verdict: PassVerdict, took: Duration) {
        let outcome: String
        switch verdict {
        case .settled:
            outcome = "settled"
            logger.debug("Reconciled", ["took": .duration(took)])
        case .again(let delay, let reason):
            outcome = "again"
            logger.debug(
                "Reconciled; the next pass is scheduled",
                ["after": .duration(delay), "because": .text(reason), "took": .duration(took)])
        case .outdated:
            outcome = "again"
            logger.debug("Another write has outdated the pass, which is repeated", ["took": .duration(took)])
        case .failed(let error):
            outcome = "failed"
            logger.warning("The pass failed and is retried", ["error": .text("\(error)"), "took": .duration(took)])
        case .terminal(let error):
            outcome = "terminal"
            logger.error(
                "The pass failed and is not retried until the record changes",
                ["error": .text("\(error)"), "took": .duration(took)])
        case .gone:
            outcome = "gone"
            logger.debug("The record is deleted", [:])
        case .stopped: outcome = "stopped"
        }
        metrics.passEnded(outcome, took: took)
    }

    private func next(after verdict: PassVerdict) -> WorkQueue<RecordID, Time>.Result {
        switch verdict {
        case .settled, .terminal, .stopped: return .rest
        case .again(let delay, _):
            var random = SystemRandomNumberGenerator()
            return .again(after: options.jitter.applied(to: delay, using: &random))
        case .failed, .outdated: return .failed
        case .gone: return .gone
        }
    }
}
