import Glibc

extension MemberSupervisor {
    /// Ends the process of a member that hangs, after it has written the stacks of all its goroutines to its log.
    ///
    /// The process is not restarted. If it does not end within `limit`, it still runs afterwards.
    public func writeStacks(_ directory: MemberDirectory, limit: Duration = .seconds(5)) async throws {
        collectExits()
        guard let process = try members[directory]?.process ?? MemberLauncher.running(directory)?.process else {
            return
        }
        beginStopping(directory, process)
        process.signal(SIGQUIT)
        process.signal(SIGCONT)
        _ = try await hasEnded(process, within: limit)
    }
}
