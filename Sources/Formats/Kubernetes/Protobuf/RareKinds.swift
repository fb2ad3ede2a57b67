/// The kinds that few clusters have many of, in the notation of ``ObjectFields``; the fields are those of
/// Kubernetes 1.34.
enum RareKinds {
    /// The kinds by API version; a release stores the beta version of a kind that has just become stable.
    static let kinds: String = """
        admissionregistration.k8s.io/v1 ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding
        autoscaling/v1 HorizontalPodAutoscaler:FirstAutoscaler
        flowcontrol.apiserver.k8s.io/v1 FlowSchema PriorityLevelConfiguration
        networking.k8s.io/v1 IPAddress ServiceCIDR
        resource.k8s.io/v1 DeviceClass ResourceClaim:DeviceResourceClaim ResourceClaimTemplate
        storage.k8s.io/v1 CSIStorageCapacity VolumeAttributesClass
        admissionregistration.k8s.io/v1beta1 ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding
        networking.k8s.io/v1beta1 IPAddress ServiceCIDR
        resource.k8s.io/v1beta2 DeviceClass ResourceClaim:DeviceResourceClaim ResourceClaimTemplate
        storage.k8s.io/v1beta1 VolumeAttributesClass
        """

    static let messages: String = """
        AllocatedDeviceStatus driver pool device *conditions:Condition data:Raw networkData:NetworkDeviceData shareID
        AllocationResult ~devices:DeviceAllocationResult 3nodeSelector:NodeSelector 5allocationTimestamp:Time
        AuditAnnotation key valueExpression
        CELDeviceSelector expression
        CSIStorageCapacity ~metadata:ObjectMeta nodeTopology:LabelSelector storageClassName capacity:Quantity
          maximumVolumeSize:Quantity
        CapacityRequirements +requests:Quantity
        DeviceAllocationConfiguration source *requests ^:DeviceConfiguration
        DeviceAllocationResult *results:DeviceRequestAllocationResult *config:DeviceAllocationConfiguration
        DeviceClaim *requests:DeviceRequest *constraints:DeviceConstraint *config:DeviceClaimConfiguration
        DeviceClaimConfiguration *requests ^:DeviceConfiguration
        DeviceClass ~metadata:ObjectMeta spec:DeviceClassSpec
        DeviceClassConfiguration ^:DeviceConfiguration
        DeviceClassSpec *selectors:DeviceSelector *config:DeviceClassConfiguration 4extendedResourceName
        DeviceConfiguration opaque:OpaqueDeviceConfiguration
        DeviceConstraint *requests matchAttribute distinctAttribute
        DeviceRequest name exactly:ExactDeviceRequest *firstAvailable:DeviceSubRequest
        DeviceRequestAllocationResult request driver pool device adminAccess:b *tolerations:DeviceToleration
          *bindingConditions *bindingFailureConditions shareID +consumedCapacity:Quantity
        DeviceResourceClaim ~metadata:ObjectMeta spec:ResourceClaimSpec ~status:ResourceClaimStatus
        DeviceSelector cel:CELDeviceSelector
        DeviceSubRequest name deviceClassName *selectors:DeviceSelector ~allocationMode ~count:i
          *tolerations:DeviceToleration capacity:CapacityRequirements
        DeviceToleration ~key ~operator ~value ~effect tolerationSeconds:i
        ExactDeviceRequest deviceClassName *selectors:DeviceSelector ~allocationMode ~count:i adminAccess:b
          *tolerations:DeviceToleration capacity:CapacityRequirements
        ExemptPriorityLevelConfiguration nominalConcurrencyShares:i lendablePercent:i
        ExpressionWarning 2fieldRef warning
        FirstAutoscaler ~metadata:ObjectMeta ~spec:FirstAutoscalerSpec ~status:FirstAutoscalerStatus
        FirstAutoscalerSpec scaleTargetRef:CrossVersionObjectReference minReplicas:i maxReplicas:i
          targetCPUUtilizationPercentage:i
        FirstAutoscalerStatus observedGeneration:i lastScaleTime:Time currentReplicas:i desiredReplicas:i
          currentCPUUtilizationPercentage:i
        FlowDistinguisherMethod type
        FlowSchema ~metadata:ObjectMeta ~spec:FlowSchemaSpec ~status:FlowSchemaStatus
        FlowSchemaCondition ~type ~status ~lastTransitionTime:Time ~reason ~message
        FlowSchemaSpec priorityLevelConfiguration:PriorityLevelConfigurationReference matchingPrecedence:i
          distinguisherMethod:FlowDistinguisherMethod *rules:PolicyRulesWithSubjects
        FlowSchemaStatus *conditions:FlowSchemaCondition
        FlowcontrolSubject kind user:UserSubject group:GroupSubject serviceAccount:ServiceAccountSubject
        GroupSubject name
        IPAddress ~metadata:ObjectMeta ~spec:IPAddressSpec
        IPAddressSpec parentRef:ParentReference
        LimitResponse type queuing:QueuingConfiguration
        LimitedPriorityLevelConfiguration nominalConcurrencyShares:i ~limitResponse:LimitResponse lendablePercent:i
          borrowingLimitPercent:i
        MatchResources namespaceSelector:LabelSelector objectSelector:LabelSelector
          *resourceRules:NamedRuleWithOperations *excludeResourceRules:NamedRuleWithOperations 7matchPolicy
        NamedRuleWithOperations *resourceNames ^:RuleWithOperations
        NetworkDeviceData ~interfaceName *ips ~hardwareAddress
        NonResourcePolicyRule *verbs 6*nonResourceURLs
        OpaqueDeviceConfiguration driver parameters:Raw
        ParamKind ~apiVersion ~kind
        ParamRef ~name ~namespace selector:LabelSelector parameterNotFoundAction
        ParentReference ~group ~resource ~namespace ~name
        PolicyRulesWithSubjects *subjects:FlowcontrolSubject *resourceRules:ResourcePolicyRule
          *nonResourceRules:NonResourcePolicyRule
        PriorityLevelConfiguration ~metadata:ObjectMeta ~spec:PriorityLevelConfigurationSpec
          ~status:PriorityLevelConfigurationStatus
        PriorityLevelConfigurationCondition ~type ~status ~lastTransitionTime:Time ~reason ~message
        PriorityLevelConfigurationReference name
        PriorityLevelConfigurationSpec type limited:LimitedPriorityLevelConfiguration
          exempt:ExemptPriorityLevelConfiguration
        PriorityLevelConfigurationStatus *conditions:PriorityLevelConfigurationCondition
        QueuingConfiguration queues:i handSize:i queueLengthLimit:i
        ResourceClaimConsumerReference ~apiGroup 3resource name uid
        ResourceClaimSpec devices:DeviceClaim
        ResourceClaimStatus allocation:AllocationResult *reservedFor:ResourceClaimConsumerReference
          4*devices:AllocatedDeviceStatus
        ResourceClaimTemplate ~metadata:ObjectMeta spec:ResourceClaimTemplateSpec
        ResourceClaimTemplateSpec ~metadata:ObjectMeta spec:ResourceClaimSpec
        ResourcePolicyRule *verbs *apiGroups *resources ~clusterScope:b *namespaces
        ServiceAccountSubject namespace name
        ServiceCIDR ~metadata:ObjectMeta ~spec:ServiceCIDRSpec ~status:ServiceCIDRStatus
        ServiceCIDRSpec *cidrs
        ServiceCIDRStatus *conditions:Condition
        TypeChecking *expressionWarnings:ExpressionWarning
        UserSubject name
        ValidatingAdmissionPolicy ~metadata:ObjectMeta ~spec:ValidatingAdmissionPolicySpec
          ~status:ValidatingAdmissionPolicyStatus
        ValidatingAdmissionPolicyBinding ~metadata:ObjectMeta ~spec:ValidatingAdmissionPolicyBindingSpec
        ValidatingAdmissionPolicyBindingSpec ~policyName paramRef:ParamRef matchResources:MatchResources
          *validationActions
        ValidatingAdmissionPolicySpec paramKind:ParamKind matchConstraints:MatchResources *validations:Validation
          failurePolicy *auditAnnotations:AuditAnnotation *matchConditions:MatchCondition *variables:Variable
        ValidatingAdmissionPolicyStatus ~observedGeneration:i typeChecking:TypeChecking *conditions:Condition
        Validation expression ~message reason ~messageExpression
        Variable name expression
        VolumeAttributesClass ~metadata:ObjectMeta driverName +parameters
        """
}
