import Glibc

/// Stops a process with SIGSTOP, and waits for up to 10 s until none of its threads can answer.
///
/// The signal wakes only one thread, which then stops the others. On a busy machine they work on until it gets a processor.
public func suspend(_ pid: Int32) {
    guard kill(pid, SIGSTOP) == 0 else { return }
    let (threads, deadline) = ("/proc/\(pid)/task", ContinuousClock.now + .seconds(10))
    func hasStopped(_ thread: String) -> Bool {
        // The state follows the name, which is in parentheses.
        let state = readTextFile("\(threads)/\(thread)/stat")?.split(separator: ")").last?.dropFirst().first
        return state.map("TtZX".contains) ?? true
    }
    while !directoryEntries(threads).allSatisfy(hasStopped), .now < deadline { usleep(1000) }
}
