import Archive
import Model

extension RecordRules {
    static func problems(ofNotifier new: EtcdNotifier, replacing _: EtcdNotifier?) -> [FieldProblem] {
        new.spec.silences.enumerated().compactMap { index, silence in
            guard let window = silence.window else { return nil }
            do throws(ScheduleError) {
                _ = try CronLine(window.schedule)
                return nil
            } catch {
                let place = FieldPath("spec.silences").appending(index).appending("window").appending("schedule")
                return FieldProblem(place, .invalid, error.description)
            }
        }
    }
}
