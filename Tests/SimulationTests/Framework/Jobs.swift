import Model
import Plans

/// The jobs of one record: their work is done a while after their start, and a kill loses them.
final class Jobs<Progress: Sendable, Output: Sendable> {
    private struct Entry {
        let name: String
        let end: Timestamp
        let work: () throws -> Output
        var state: JobState<Progress, Output> = .running(nil)
    }

    private let life: Life
    private var entries: [Entry] = []

    init(in life: Life) { self.life = life }

    var isEmpty: Bool { entries.isEmpty }

    /// When the next job ends; nil if none runs.
    var nextEnd: Timestamp? { entries.isEmpty ? nil : entries.filter(\.state.isUnderway).map(\.end).min() }

    /// Starts a job, unless there is one of this name, in any state.
    func start(_ name: String, taking time: Duration = .milliseconds(300), _ work: @escaping () throws -> Output) {
        guard !entries.contains(where: { $0.name == name }) else { return }
        entries.append(Entry(name: name, end: life.now + time, work: work))
    }

    /// Does the work of the jobs whose time is over.
    ///
    /// - Returns: Whether a job has ended, which wakes its record.
    @discardableResult
    func run() -> Bool {
        guard !entries.isEmpty else { return false }
        let due = entries.filter { $0.state.isUnderway && $0.end <= life.now }
        for entry in due {
            let state: JobState<Progress, Output>
            do {
                state = .succeeded(try entry.work())
            } catch {
                life.note("the job \"\(entry.name)\" fails: \(error)")
                state = .failed(error)
            }
            if let index = entries.firstIndex(where: { $0.name == entry.name }) { entries[index].state = state }
        }
        return !due.isEmpty
    }

    /// The state of a job; its result stays.
    func peek(_ name: String) -> JobState<Progress, Output> { entries.first { $0.name == name }?.state ?? .absent }

    /// The state of a job; one that has ended is returned once.
    func collect(_ name: String) -> JobState<Progress, Output> {
        defer { entries.removeAll { $0.name == name && !$0.state.isUnderway } }
        return peek(name)
    }

    /// Ends a job before its work, and drops its result.
    func cancel(_ name: String) { entries.removeAll { $0.name == name } }

    func cancelAll() { entries = [] }

    /// Loses all jobs and results, as a killed controller does; a job that runs may have done its work.
    func kill() {
        let running = entries.filter(\.state.isUnderway)
        entries = []
        for entry in running where life.chance(50) { _ = try? entry.work() }
    }
}

/// A failure in the model: an error of etcd or of a host, or an answer that was lost.
struct ModelError: Error, Equatable, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
