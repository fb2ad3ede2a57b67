import Glibc
import Synchronization
import System

/// A running program whose output is read in pieces.
///
/// It is killed with its children when this object ends.
///
/// One task at a time may use it, and its thread blocks.
final class HelperProgram: Sendable {
    enum Event {
        case output([UInt8])
        /// A piece of its standard error.
        case errors([UInt8])
        case ended(ChildProgram.Ending)
        /// The deadline has passed.
        case late
    }

    private struct State {
        /// The standard output and the standard error; -1 after their end.
        var descriptors: [Int32]
        var ending: ChildProgram.Ending?
    }

    private let pid: Int32
    private let state: Mutex<State>

    /// Starts a program; `arguments` do not include its name.
    init(_ path: String, _ arguments: [String], environment: [String: String]) throws(ArchiveError) {
        var (output, errors): ([Int32], [Int32]) = ([-1, -1], [-1, -1])
        defer { for end in output + errors where end >= 0 { close(end) } }
        guard pipe(&output) == 0, pipe(&errors) == 0 else { throw .system("creating a pipe", path, errno: errno) }
        for end in output + errors { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        let program: ChildProgram = ChildProgram(
            path: path, arguments: [path] + arguments, environment: environment.map { "\($0)=\($1)" },
            .detached(directory: "."))
        do {
            pid = try program.start(output: .descriptor(output[1]), errors: errors[1])
        } catch {
            throw ArchiveError(
                .storageUnavailable, path, "it cannot be started: \(String(cString: strerror(error.code)))",
                remedy: "check the installation of this program")
        }
        let descriptors: [Int32] = [output.removeFirst(), errors.removeFirst()]
        state = Mutex(State(descriptors: descriptors))
    }

    deinit {
        let last: State = state.withLock(\.self)
        for descriptor in last.descriptors where descriptor >= 0 { close(descriptor) }
        guard last.ending == nil else { return }
        kill(-pid, SIGKILL)  // The process is not reaped yet, so the ID of its group cannot have been reused.
        _ = ChildProgram.reap(pid, 0)
    }

    /// Waits for the next event.
    ///
    /// - Throws: `CancellationError`.
    func next(until deadline: ContinuousClock.Instant) throws -> Event {
        while ContinuousClock.now < deadline {
            try Task.checkCancellation()
            if let event = state.withLock({ look(&$0) }) { return event }
        }
        return .late
    }

    private func look(_ state: inout State) -> Event? {
        var ready: [pollfd] = state.descriptors.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        let count: Int32 = poll(&ready, 2, state.ending != nil ? 0 : state.descriptors == [-1, -1] ? 2 : 100)
        guard count >= 0 else { return nil }
        guard let index = ready.firstIndex(where: { $0.revents != 0 }) else {
            // The pipes are read once more after the end. A child of the program may keep them open.
            if let ending = state.ending { return .ended(ending) }
            state.ending = ChildProgram.reap(pid, WNOHANG)
            return nil
        }
        var isInterrupted: Bool = false
        let bytes: [UInt8] = Array(unsafeUninitializedCapacity: 1 << 16) { buffer, size in
            let received: Int = read(ready[index].fd, buffer.baseAddress, 1 << 16)
            (size, isInterrupted) = (max(0, received), received < 0 && errno == EINTR)
        }
        guard bytes.isEmpty else { return index == 0 ? .output(bytes) : .errors(bytes) }
        if !isInterrupted {
            close(ready[index].fd)
            state.descriptors[index] = -1
        }
        return nil
    }
}
