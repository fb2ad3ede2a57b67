import Model

extension MemberSupervisor {
    /// Watches a member, but neither starts nor restarts it, until the next call of `ensureRunning`.
    ///
    /// A running process is adopted, and its end is reported at once. A planned restart is cancelled; the state then
    /// contains the reason of the last exit.
    ///
    /// - Returns: the state of the member.
    @discardableResult
    public func leaveAlone(_ spec: PlacedMember) -> MemberState {
        collectExits()
        let directory = spec.directory
        if members[directory] == nil {
            // If the process cannot be read now, the next call finds it.
            guard let running = (try? MemberLauncher.running(directory)) ?? nil else { return .stopped }
            members[directory] = Supervised(spec: spec, state: .stopped, isLeftAlone: true)
            adopt(running, in: directory)
        }
        guard let known = members[directory] else { return .stopped }
        if !known.isLeftAlone {
            members[directory]?.isLeftAlone = true
            members[directory]?.epoch += 1
        }
        if case .backingOff(_, _, var last) = known.state {
            last.isRestarted = false
            return transition(directory, to: .exited(last))
        }
        return known.state
    }

    private func adopt(_ running: MemberLauncher.Launched, in directory: MemberDirectory) {
        do throws(NodeError) {
            try watcher.watch(running.process)
        } catch {
            members[directory] = nil
            return
        }
        members[directory]?.process = running.process
        members[directory]?.logOffset = running.logOffset
        limit(running, in: directory)
        let identity = running.process.identity
        transition(directory, to: .running(pid: identity.pid, since: identity.startedAt))
    }
}
