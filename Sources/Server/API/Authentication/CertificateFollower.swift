import Crypto
import Model
import Synchronization
import Telemetry
import Transport

/// Uses changed certificate files within a few seconds, and warns before the server's certificate expires.
///
/// The files are read again and again and their content is compared. So every kind of replacement is noticed: a rename,
/// a changed link, or an edit. A file that cannot be used is reported once, and the former certificate stays in use.
///
/// Files are reported as unusable after two checks in a row, because certificate and key are replaced one after the
/// other. Certificate and authorities are replaced independently, so a broken certificate does not keep a removed
/// authority trusted. Open connections continue, and their client certificates are verified again at the next request.
/// If an authority was removed, watches with a client certificate end, except those of the controller's own authority.
final class CertificateFollower: Sendable {
    /// The longest time between the first warning and the end of a certificate; the last fifth of a short lifetime.
    private static let notice = Duration.seconds(30 * 86_400)
    private static let reminder = Duration.seconds(86_400)

    private struct State {
        var source: ServingCertificates
        var served: HTTPServerOptions.TLS
        var end: Timestamp?
        var noticeFrom: Timestamp?
        /// The number of consecutive reads in which the files could not be used.
        var failures = 0
        var problem: String?
        /// The reason why the kubeconfig does not trust the current certificate; nil if it does.
        var kubeconfigProblem: String?
        var remindedAt: Timestamp?
    }

    private let now: @Sendable () -> Timestamp
    private let logger: Logger
    private let reloads: Counter
    private let state: Mutex<State>

    init(
        _ source: ServingCertificates, serving tls: HTTPServerOptions.TLS, now: @escaping @Sendable () -> Timestamp,
        _ metrics: MetricsRegistry, _ logger: Logger
    ) {
        self.now = now
        self.logger = logger
        reloads = metrics.counter(
            "lodestone_serving_certificate_reloads_total",
            "Number of times the server's certificate or the client authorities were replaced without a restart.")
        state = Mutex(State(source: source, served: tls))
        note(tls)
        metrics.addCollector { [weak self] in self?.families ?? [] }
    }

    /// The current problems, and those that are close.
    var findings: [Finding] {
        let (problem, kubeconfig, end, from) = state.withLock {
            ($0.problem, $0.kubeconfigProblem, $0.end, $0.noticeFrom)
        }
        var findings: [Finding] = []
        if let problem {
            findings.append(
                Finding(
                    .certificateFilesUnusable, .warning,
                    "the certificate files of the API cannot be used, so it keeps its former certificates: \(problem)",
                    remedy: "correct the files; the controller reads them again every few seconds"))
        }
        if let kubeconfig {
            findings.append(
                Finding(
                    .kubeconfigOutdated, .warning,
                    "the kubeconfig still trusts the former certificate of the API: \(kubeconfig)",
                    remedy:
                        "free disk space, or make the file writable for the controller; it retries every few seconds"))
        }
        guard let end, let from, now() >= from else { return findings }
        let isOver = now() >= end
        findings.append(
            Finding(
                .servingCertificateExpires, isOver ? .critical : .warning,
                "the certificate of the API \(isOver ? "expired" : "expires") at \(end)",
                remedy: "replace the file given with --tls-certificate; without that option, restart the controller")
        )
        return findings
    }

    /// Checks the files regularly until the task is cancelled.
    ///
    /// - Parameters:
    ///   - server: The server that uses the certificates.
    ///   - url: Its address, for the kubeconfig.
    ///   - replaced: Called after each replacement with the number of times that a client authority was removed so far.
    func run(_ server: HTTPServer, url: String, replaced: @Sendable (_ trustEpoch: Int) -> Void) async {
        let interval = state.withLock(\.source.interval)
        while !Task.isCancelled {
            // An error means that the task was cancelled, which the loop checks.
            try? await Task.sleep(for: interval)
            check(server, url, replaced)
        }
    }

    private func check(_ server: HTTPServer, _ url: String, _ replaced: @Sendable (Int) -> Void) {
        let served = state.withLock(\.served)
        var source = state.withLock(\.source)
        var problem: String?
        do throws(CredentialsError) {
            try source.followClock(now())
            state.withLock { $0.source = source }
        } catch {
            problem = error.fact
        }
        let (found, failure) = source.read(over: served, now: now())
        problem = problem ?? failure?.fact
        if found != served {
            var candidates = [found, served, found]
            // Readable files may still be unusable. So first try both changes, then each one alone.
            candidates[1].clientAuthoritiesPEM = found.clientAuthoritiesPEM
            candidates[2].clientAuthoritiesPEM = served.clientAuthoritiesPEM
            for candidate in candidates where candidate != served {
                do throws(HTTPServerError) {
                    replaced(try server.replaceCertificates(candidate))
                    note(candidate)
                    reloads.add()
                    logger.info("The API uses new certificates", ["expires": .text(endText)])
                    updateKubeconfig(candidate, url)
                    break
                } catch {
                    problem = problem ?? "\(error)"
                }
            }
        } else if state.withLock({ $0.kubeconfigProblem != nil }) {
            updateKubeconfig(served, url)
        }
        report(problem)
        remind()
    }

    /// Logs a problem with the files once, and logs when it is solved.
    private func report(_ problem: String?) {
        let (was, isNew) = state.withLock { state in
            let was = state.problem
            guard let problem else {
                (state.failures, state.problem) = (0, nil)
                return (was, false)
            }
            state.failures += 1
            // A certificate and its key are replaced one after the other; between the two steps they do not match.
            guard state.failures > 1, was != problem else { return (was, false) }
            state.problem = problem
            return (was, true)
        }
        if let problem, isNew {
            logger.error("The certificate files of the API cannot be used; the API keeps its former ones: \(problem)")
        } else if problem == nil, was != nil {
            logger.info("The certificate files of the API can be used again")
        }
    }

    private func updateKubeconfig(_ tls: HTTPServerOptions.TLS, _ url: String) {
        do throws(CredentialsError) {
            try state.withLock(\.source).updateKubeconfig(tls, url: url)
            let was = state.withLock { state in
                defer { state.kubeconfigProblem = nil }
                return state.kubeconfigProblem
            }
            if was != nil { logger.info("The kubeconfig trusts the certificate of the API again") }
        } catch {
            let isNew = state.withLock { state in
                defer { state.kubeconfigProblem = error.fact }
                return state.kubeconfigProblem != error.fact
            }
            if isNew { logger.error("The kubeconfig still trusts the former certificate of the API: \(error.fact)") }
        }
    }

    private func remind() {
        let moment = now()
        let isDue = state.withLock { state in
            guard let from = state.noticeFrom, moment >= from else { return false }
            if let last = state.remindedAt, moment - last < Self.reminder { return false }
            state.remindedAt = moment
            return true
        }
        if isDue { logger.warning("The certificate of the API expires soon", ["expires": .text(endText)]) }
    }

    private var endText: String { state.withLock { $0.end?.description ?? "unknown" } }

    private func note(_ tls: HTTPServerOptions.TLS) {
        let certificate = try? Certificate(pem: tls.certificatePEM)
        state.withLock { state in
            state.served = tls
            state.remindedAt = nil
            state.end = certificate.map { Timestamp(secondsSinceEpoch: $0.notAfter.components.seconds) }
            state.noticeFrom = certificate.map { certificate in
                let before = min(Self.notice, (certificate.notAfter - certificate.notBefore) / 5)
                return Timestamp(secondsSinceEpoch: (certificate.notAfter - before).components.seconds)
            }
        }
    }

    private var families: [MetricFamily] {
        let (end, isUnusable) = state.withLock { ($0.end, $0.problem != nil) }
        return [
            MetricFamily(
                "lodestone_serving_certificate_not_after_timestamp_seconds",
                "Expiry of the API's certificate, in seconds since the epoch.",
                samples: end.map { [MetricSample(Double($0.secondsSinceEpoch))] } ?? []),
            MetricFamily(
                "lodestone_serving_certificate_files_unusable",
                "Whether the certificate files cannot be used, so that the former certificates stay in use.",
                samples: [MetricSample(isUnusable ? 1 : 0)]),
        ]
    }
}
