import Model

/// Reads from Kubernetes what the decisions about an etcd need, and nothing else.
struct KubernetesSearch: Sendable {
    let options: KubernetesOptions
    let reader: KubernetesReader
    let session: Session

    /// Finds the etcd behind the Service.
    ///
    /// - Throws: `CommandFailure`; without the name of a Service, it lists the candidates.
    func find(completing members: MemberOptions) async throws -> KubernetesEtcd {
        let service = try await service()
        let documents = try await pods(of: service)
        var sources = PodSources()
        let named = options.secrets.map(PodSources.Name.secret)
        let settings = documents.compactMap { EtcdPod($0, sources: sources) }.flatMap(\.settings)
        try await read(named + settings, into: &sources, service)
        let pods = documents.compactMap { EtcdPod($0, sources: sources) }
        for name in settings {
            if let refusal = sources.refusals[name], refusal.isForbidden { try session.warnOnce("\(refusal)") }
        }
        var credentials = PodCredentials(pod: pods.first, service: service.name, named: named, sources: sources)
        try credentials.checkNamed()
        let addresses = try ServiceAddresses(
            service, pods: pods, slices: pods.isEmpty ? try await slices(of: service) : [], port: options.port,
            hasCertificates: members.usesTLS || credentials.namesCertificates)
        try await read(credentials.needed, into: &credentials.sources, service)
        let lacksClient = credentials.needsClient && members.certificate == nil && !credentials.namesClient
        let lacksAuthority = members.authority == nil && !members.skipsVerification && credentials.authority == nil
        if addresses.scheme == "https", lacksClient || lacksAuthority {
            try await read(credentials.possible, into: &credentials.sources, service)
        }
        let etcd = try KubernetesEtcd(members, addresses, credentials, at: session.now())
        try session.console.note("\(service.described) leads to \(addresses.endpoints.joined(separator: ", ").inert)")
        for note in etcd.notes { try session.console.note(note) }
        for warning in etcd.warnings { try session.warnOnce(warning) }
        return etcd
    }

    private func service() async throws -> KubernetesService {
        do {
            guard let namespace = options.namespace, let name = options.service else {
                throw CommandFailure("nothing was imported; \(try await candidates())", code: .usage)
            }
            return KubernetesService(try await reader.get("services", name, in: namespace))
        } catch let refusal as KubernetesReader.Refusal {
            guard !(await reader.isLodestone()) else { throw reader.wrongServer }
            guard !refusal.isForbidden else {
                throw CommandFailure(
                    "\(refusal)\nthe command needs the rights to read the Services, Pods, ConfigMaps and Secrets of "
                        + "etcd's namespace; choose another user with --kubernetes-context")
            }
            let others = (try? await candidates()).map { "; \($0)" } ?? ""
            throw CommandFailure("\(reader.origin) has no Service \"\(options.place ?? "")\"\(others)")
        }
    }

    private func candidates() async throws -> String {
        let services = try await reader.list("services", in: options.namespace).map(KubernetesService.init)
        let lines = KubernetesService.candidates(among: services)
        guard lines.isEmpty else { return (["name one of these Services:"] + lines).joined(separator: "\n") }
        return options.namespace.map {
            "no Service in the namespace \($0) looks like etcd; --kubernetes '*' searches all namespaces"
        } ?? "no Service looks like etcd"
    }

    private func pods(of service: KubernetesService) async throws -> [Value] {
        guard !service.selector.isEmpty else { return [] }
        do {
            let pods = try await reader.list("pods", in: service.namespace, labels: service.selector)
            guard !pods.isEmpty else {
                throw CommandFailure("\(service.described) selects no Pod; start the cluster, or use another Service")
            }
            return pods
        } catch let refusal as KubernetesReader.Refusal {
            try session.warnOnce("\(refusal); without the Pods, name the credentials with --kubernetes-secret")
            return []
        }
    }

    private func slices(of service: KubernetesService) async throws -> [Value] {
        do {
            return try await reader.list(
                "endpointslices", of: "discovery.k8s.io/v1", in: service.namespace,
                labels: ["kubernetes.io/service-name": service.name])
        } catch let refusal as KubernetesReader.Refusal {
            try session.warnOnce("\(refusal); without the EndpointSlices, only the name of the Service is used")
            return []
        }
    }

    private func read(_ names: [PodSources.Name], into sources: inout PodSources, _ service: KubernetesService)
        async throws
    {
        for name in names where !sources.knows(name) {
            do {
                let plural = name.isSecret ? "secrets" : "configmaps"
                sources.add(try await reader.get(plural, name.name, in: service.namespace), as: name)
            } catch let refusal as KubernetesReader.Refusal {
                sources.refusals[name] = refusal
            }
        }
    }
}
