import Model

extension ClusterResources {
    /// Whether a Pod has these limits; a LimitRange gives it defaults for those that are not set.
    func isMet(byPodWith limits: ClusterResources) -> Bool {
        (cpu == nil || cpu == limits.cpu) && (memory == nil || memory == limits.memory)
    }
}
