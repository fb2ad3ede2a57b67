import Telemetry
import Transport

struct APIMeasurements: Sendable {
    private let requests: Labelled<Counter>
    private let durations: Labelled<Histogram>

    init(_ registry: MetricsRegistry, watches: WatchBoard) {
        requests = registry.counter(
            "lodestone_api_requests_total", "Requests served by the API.", labels: ["verb", "resource", "code"])
        durations = registry.histogram(
            "lodestone_api_request_duration_seconds", "Duration of requests, without watches.",
            labels: ["verb", "resource"])
        registry.addCollector {
            [
                MetricFamily(
                    "lodestone_api_watches", "Open watches.", samples: [MetricSample(Double(watches.count))])
            ]
        }
    }

    func note(_ request: HTTPServerRequest, resource: String, _ response: HTTPServerResponse, took: Duration) {
        // Each label has a small set of values: an unknown method of a client becomes "other".
        let known = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"].contains(request.method)
        let verb = known ? request.method : "other"
        requests[verb, resource, String(response.status)].add()
        if case .bytes = response.body {
            durations[verb, resource].observe(took)
        }
    }
}
