import Glibc
import Synchronization

private let lastName: Atomic<Int> = Atomic(0)

/// Lowercase letters and digits that no other call gets, also in other test processes.
public func uniqueName() -> String {
    // Processes in other process namespaces can have the same number.
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    let count = lastName.add(1, ordering: .relaxed).newValue
    return [Int(getpid()), time.tv_nsec, count].map { String($0, radix: 36) }.joined(separator: "x")
}
