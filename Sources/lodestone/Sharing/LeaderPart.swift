import API
import Client
import Controller
import ControllerRuntime
import Crypto
import EtcdStore
import Glibc
import Model
import Services
import Store
import Telemetry

/// Runs the loops while this controller leads.
struct LeaderPart: Component {
    let name = "election"
    let watch: ControllerWatch
    let service: ControllerService
    let basis: ControllerService.Basis
    let current: CurrentServices
    let machines: HostAccess
    let credentials: APICredentials
    let findings: @Sendable () async -> [Finding]

    private var election: LeaderElection { watch.election }

    func run() async throws {
        let logger = service.logger
        try await withThrowingTaskGroup { group in
            group.addTask { await follow() }
            group.addTask {
                await watch.run { reason in
                    // Passes may hang on what has failed. The lease ends soon, and another process starts as a follower.
                    logger.error("This controller steps down, and its process stops", ["reason": .text(reason)])
                    _exit(1)
                }
            }
            let witness = witness()
            try await join()
            try await election.run {
                watch.mayLead
            } lead: { revision in
                try await lead(since: revision)
            } lose: {
                // A pass may be under way, and no lock keeps it from continuing. Another process starts as a follower.
                logger.error("Another controller may lead now, because the lease has ended. This process stops at once")
                _exit(1)
            } warn: {
                logger.warning("This controller takes no part in elections yet", ["error": .text($0)])
            } witness: {
                witness($0)
            }
            group.cancelAll()
        }
    }

    /// Starts the process that ends this controller's lease if it dies; the controller also works without it.
    private func witness() -> @Sendable (Int64) -> Void {
        do {
            return try ControllerWitnessCommand.start(for: service.command.records, in: service.session)
        } catch {
            service.logger.warning(
                "If this controller dies, another one leads only when its lease has ended", ["error": .text("\(error)")]
            )
            return { _ in }
        }
    }

    /// Checks that this controller can work with the others, as soon as etcd answers.
    private func join() async throws {
        while !Task.isCancelled {
            do {
                return try await service.requireSoundness(election.log, basis.store, credentials)
            } catch let error as CommitLogError {
                service.logger.warning("This controller serves only reads", ["error": .text("\(error)")])
            }
            // The loop checks whether the task was cancelled.
            try? await Task.sleep(for: .seconds(2))
        }
    }

    private func lead(since revision: Int64) async throws {
        service.logger.info(
            "This controller leads", ["name": .text(election.name), "term": .integer(election.term)])
        await basis.selfBackup?.successors.checkFirst()
        let store = basis.store.acting(in: revision)
        let services = try service.services(basis, store)
        try await service.prepare(services, store)
        current.replace(by: services)
        services.beginTerm(in: basis.directories)
        try await Manager(service.loops(services, basis, machines, findings), logger: service.logger).run()
    }

    /// Keeps up with the leader: with the state that it shows, and with machines that were added, so that a follower can
    /// read the logs of their members too.
    private func follow() async {
        let view = LeaderView(
            election: election, store: basis.store, credentials: credentials, engine: basis.engine)
        while !Task.isCancelled {
            var pause = Duration.seconds(10)
            if !election.isLeading {
                await election.readTerm()
                // The first invitation may have created the certificate after the start; the next attempt follows soon.
                try? await machines.load()
                do {
                    if let copy = try await view.copy(), !election.isLeading {
                        current.show(copy.findings.filter { !ControllerWatch.codes.contains($0.code) }, copy.backup)
                        pause = copy.pause
                    }
                } catch let error as CommandFailure {
                    service.logger.warning(
                        "This controller cannot show the newest state of clusters", ["error": .text("\(error)")])
                } catch {
                    // Without an answer, the written statuses show their age, and another controller leads soon.
                }
            }
            await current.services.connectHosts()
            // An error means that the task was cancelled, which the loop checks.
            try? await Task.sleep(for: pause)
        }
    }
}
