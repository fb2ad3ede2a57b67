extension Rule where Content == Double {
    /// The number must be in a range whose upper bound is a whole number.
    static func within(_ lowest: Double, _ highest: Int) -> Rule {
        Rule { value in
            value >= lowest && value <= Double(highest)
                ? nil : (.invalid, "\(value) is out of range; it must be between \(lowest) and \(highest)")
        }
    }
}
