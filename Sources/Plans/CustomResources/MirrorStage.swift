package import Model

/// The pass over a custom resource and its record: one write of ``MirrorStep`` after the other.
///
/// Either of the two can be missing, so both are facts. All that the loop keeps is the finding, which only a whole pass
/// changes.
package enum MirrorStage: TimedStage {
    package typealias Record = Finding?
    package typealias Facts = MirrorFacts
    package typealias Effect = MirrorEffect

    package static func step(_ finding: Finding?, _ facts: MirrorFacts, now: Timestamp) -> Step<Finding?, MirrorEffect>
    {
        var step: Step<Finding?, MirrorEffect> = Step(finding)
        guard facts.isWatched else {
            step.next = .again(after: .seconds(5), because: "the resources of Kubernetes are not known")
            return step
        }
        let mirror: MirrorStep = MirrorStep(facts, now: now)
        if let effect = mirror.effect { return Awaited(effect: effect).step(finding) }
        step.record = mirror.finding
        step.next = mirror.pause(atMost: facts.interval).map {
            .again(after: $0, because: "not all facts have a watch")
        }
        return step
    }

    package static func note(_ effect: MirrorEffect, in facts: inout MirrorFacts) { facts.done.insert(effect.subject) }
}
