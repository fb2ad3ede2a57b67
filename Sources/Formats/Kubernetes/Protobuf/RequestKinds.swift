/// The kinds that the controller takes as protobuf, in the notation of `ObjectFields`.
enum RequestKinds {
    /// Each has the message of its name, in any API version.
    static let names: Set<String> = [
        "DeleteOptions", "Event", "Namespace", "Secret", "SelfSubjectAccessReview", "SelfSubjectReview",
        "SelfSubjectRulesReview", "TokenReview",
    ]

    /// The messages that are never stored, with the fields that the controller reads.
    static let messages: String = """
        DeleteOptions gracePeriodSeconds:i preconditions:Preconditions orphanDependents:b propagationPolicy *dryRun
        NonResourceAttributes path verb
        Preconditions uid resourceVersion
        ResourceAttributes namespace verb group version resource subresource name
        SelfSubjectAccessReview metadata:ObjectMeta spec:SelfSubjectAccessReviewSpec
        SelfSubjectAccessReviewSpec resourceAttributes:ResourceAttributes nonResourceAttributes:NonResourceAttributes
        SelfSubjectReview metadata:ObjectMeta
        SelfSubjectRulesReview metadata:ObjectMeta spec:SelfSubjectRulesReviewSpec
        SelfSubjectRulesReviewSpec namespace
        TokenReview metadata:ObjectMeta spec:TokenReviewSpec
        TokenReviewSpec token *audiences
        """
}
