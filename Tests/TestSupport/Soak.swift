import Glibc

/// How often fault loops run: a few times in every run of the tests, as often as the goals say in `make soak`.
public enum Soak {
    public static let isLong = getenv("LODESTONE_SOAK") != nil

    public static func rounds(_ short: Int, long: Int) -> Int { isLong ? long : short }
}
