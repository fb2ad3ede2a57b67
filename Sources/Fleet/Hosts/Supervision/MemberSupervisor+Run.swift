import Model

extension MemberSupervisor {
    /// Detects exits and restarts crashed members until the task is cancelled.
    ///
    /// Call this method once.
    ///
    /// Without this method, exits are detected only by the next call of another method, and no member is restarted
    /// automatically.
    public func run() async {
        await withDiscardingTaskGroup { group in
            for await wake in wakes {
                switch wake {
                case .exited: collectExits()
                case .restart(let restart):
                    group.addTask { [weak self] in
                        // If the wait is cancelled, the controller is stopping. The next controller starts the member.
                        guard (try? await Task.sleep(for: restart.delay)) != nil else { return }
                        await self?.perform(restart)
                    }
                }
            }
            group.cancelAll()
        }
    }

    /// The logs of the members that run.
    var logPaths: [String] { members.compactMap { $0.value.process == nil ? nil : $0.key.logPath } }

    /// The events that `run` handles.
    enum Wake: Sendable {
        case exited
        case restart(Restart)
    }

    /// A restart after a delay.
    struct Restart: Sendable {
        var directory: MemberDirectory
        var epoch: Int
        var delay: Duration
    }

    /// Handles the exits that the watcher has detected, and plans the restarts.
    func collectExits() {
        for exit in watcher.takeExits() {
            let match = members.first { $0.value.process?.identity == exit.process }
            guard let (directory, known) = match else { continue }
            members[directory]?.process = nil
            members[directory]?.epoch += 1
            try? directory.markDataHeld()  // After an error, the next start marks it.
            if known.isStopping {
                transition(directory, to: .stopped)
                members[directory] = nil
            } else {
                plan(after: exit, of: directory, known)
            }
        }
    }

    private func plan(after exit: ExitWatcher.Exit, of directory: MemberDirectory, _ known: Supervised) {
        let lines = MemberLog(path: directory.logPath).lines(since: known.logOffset)
        var (reason, evidence) = ExitClassifier.classify(exit.status, log: lines)
        if reason == .unexplained, isFull(directory) { reason = .diskFull }
        if let kill = known.limits?.memoryKill(of: known.spec.identity, in: groups, at: exit.at) {
            (reason, evidence) = (kill.limit == nil ? .outOfMemory : .memoryLimit, [])
            try? MemoryKillNote.add(kill, to: directory)  // The exit names the reason anyway.
        }
        // The spec may have been corrected after the start of the process.
        let isUntried = [.settings, .version].contains(reason.origin) && known.startedSpec != known.spec
        let isRestarted = (!reason.isPermanent || isUntried) && !known.isLeftAlone
        let last = MemberExit(
            member: known.spec.identity, status: exit.status, reason: reason, at: exit.at, evidence: evidence,
            isRestarted: isRestarted)

        let lifetime = exit.at - exit.process.startedAt
        let failures = backoff.failures(after: known.failures, lifetime: lifetime)
        members[directory]?.failures = failures
        guard isRestarted else {
            transition(directory, to: .exited(last))
            return
        }
        let delay = backoff.delay(failures: failures, chance: .random(in: 0...1))
        transition(directory, to: .backingOff(until: exit.at + delay, failures: failures, last: last))
        waker.yield(.restart(Restart(directory: directory, epoch: known.epoch + 1, delay: delay)))
    }

    /// Whether the disk is so full that etcd may not have been able to write the reason to its log.
    private func isFull(_ directory: MemberDirectory) -> Bool {
        guard let space = try? FileSystemSpace.at(directory.path) else { return false }  // Unknown free space.
        return space.available < 64 << 10
    }

    private func perform(_ restart: Restart) {
        collectExits()
        guard let known = members[restart.directory], known.epoch == restart.epoch else { return }
        guard case .blocked = start(restart.directory) else { return }
        // The member has run before, so the obstacle may be temporary, such as a full disk or a lock.
        let failures = known.failures + 1
        members[restart.directory]?.failures = failures
        let delay = backoff.delay(failures: failures, chance: .random(in: 0...1))
        waker.yield(.restart(Restart(directory: restart.directory, epoch: known.epoch, delay: delay)))
    }
}
