import Model

/// Calls a reconciler once, with a time limit; returns the changed record also after an error.
struct Pass<Work: Reconciler, Time: Clock>: Sendable where Time.Duration == Duration {
    let reconciler: Work
    let limits: TimeLimits<Time>
    let limit: Duration

    /// Runs the pass.
    ///
    /// A pass that exceeds the limit is cancelled, and counts as failed whatever it returns.
    func run(on base: Work.Object) async -> (Work.Object, Result<Outcome, any Error>) {
        let work = Task { [reconciler] () -> (Work.Object, Result<Outcome, any Error>) in
            var object = base
            do {
                let outcome = try await reconciler.reconcile(&object)
                return (object, .success(outcome))
            } catch {
                return (object, .failure(error))
            }
        }
        let number = limits.begin { work.cancel() }
        let (object, result) = await withTaskCancellationHandler {
            await work.value
        } onCancel: {
            work.cancel()
        }
        return (object, limits.end(number) ? result : .failure(PassTimeout(limit: limit)))
    }
}
