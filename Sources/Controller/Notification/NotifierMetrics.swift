import Model
import Telemetry

enum NotifierMetrics {
    static func families(_ notifiers: [EtcdNotifier]) -> [MetricFamily] {
        func family(_ name: String, _ help: String, _ figure: (EtcdNotifierStatus) -> Double?) -> MetricFamily {
            MetricFamily(
                name, help,
                samples: notifiers.compactMap { notifier in
                    figure(notifier.status).map { MetricSample($0, ["notifier": notifier.metadata.name]) }
                })
        }
        return [
            family("lodestone_notifier_failures", "Failed attempts of a notifier since its last delivered message.") {
                Double($0.failures)
            },
            family("lodestone_notifier_waiting", "Problems that a receiver is to get and has not got yet.") {
                Double($0.waiting)
            },
            family(
                "lodestone_notifier_delivered_timestamp_seconds", "When a receiver got the last message of a notifier."
            ) { $0.deliveredTime.map { Double($0.secondsSinceEpoch) } },
        ]
    }
}
