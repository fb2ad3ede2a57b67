extension ObjectFields {
    /// The kinds by API version.
    static let kinds = """
        v1 ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume PersistentVolumeClaim Pod PodTemplate
          ReplicationController ResourceQuota Secret Service ServiceAccount
        apps/v1 ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet
        batch/v1 CronJob Job
        coordination.k8s.io/v1 Lease
        discovery.k8s.io/v1 EndpointSlice
        rbac.authorization.k8s.io/v1 ClusterRole ClusterRoleBinding Role RoleBinding
        networking.k8s.io/v1 Ingress IngressClass NetworkPolicy
        policy/v1 PodDisruptionBudget
        scheduling.k8s.io/v1 PriorityClass
        storage.k8s.io/v1 CSIDriver CSINode StorageClass VolumeAttachment
        autoscaling/v2 HorizontalPodAutoscaler
        admissionregistration.k8s.io/v1 MutatingWebhookConfiguration ValidatingWebhookConfiguration
        node.k8s.io/v1 RuntimeClass
        certificates.k8s.io/v1 CertificateSigningRequest
        """

    /// The messages of the other groups.
    static let groups = """
        AggregationRule *clusterRoleSelectors:LabelSelector
        CSIDriver ~metadata:ObjectMeta spec:CSIDriverSpec
        CSIDriverSpec attachRequired:b podInfoOnMount:b *volumeLifecycleModes storageCapacity:b fsGroupPolicy
          *tokenRequests:TokenRequest requiresRepublish:b seLinuxMount:b nodeAllocatableUpdatePeriodSeconds:i
          serviceAccountTokenInSecrets:b preventPodSchedulingIfMissing:b
        CSINode ~metadata:ObjectMeta spec:CSINodeSpec ~status:CSINodeStatus
        CSINodeDriver name nodeID *topologyKeys allocatable:VolumeNodeResources
        CSINodeSpec *drivers:CSINodeDriver
        CSINodeStatus *storageHealth:StorageHealth
        CertificateSigningRequest ~metadata:ObjectMeta spec:CertificateSigningRequestSpec
          ~status:CertificateSigningRequestStatus
        CertificateSigningRequestCondition type ~reason ~message ~lastUpdateTime:Time ~lastTransitionTime:Time status
        CertificateSigningRequestSpec request:x ~username ~uid *groups *usages +extra:List signerName
          expirationSeconds:i
        CertificateSigningRequestStatus *conditions:CertificateSigningRequestCondition ~certificate:x
        ClusterRole ~metadata:ObjectMeta *rules:PolicyRule aggregationRule:AggregationRule
        ClusterRoleBinding ~metadata:ObjectMeta *subjects:Subject roleRef:RoleRef
        ContainerResourceMetricSource name target:MetricTarget container
        ContainerResourceMetricStatus name current:MetricValueStatus container
        ControllerRevision ~metadata:ObjectMeta data:Raw revision:i
        CronJob ~metadata:ObjectMeta ~spec:CronJobSpec ~status:CronJobStatus
        CronJobSpec schedule startingDeadlineSeconds:i ~concurrencyPolicy suspend:b jobTemplate:JobTemplateSpec
          successfulJobsHistoryLimit:i failedJobsHistoryLimit:i timeZone
        CronJobStatus *active:ObjectReference 4lastScheduleTime:Time lastSuccessfulTime:Time
        CrossVersionObjectReference kind name ~apiVersion
        DaemonSet ~metadata:ObjectMeta ~spec:DaemonSetSpec ~status:DaemonSetStatus
        DaemonSetCondition type status ~lastTransitionTime:Time ~reason ~message
        DaemonSetSpec selector:LabelSelector template:PodTemplateSpec ~updateStrategy:DaemonSetUpdateStrategy
          ~minReadySeconds:i 6revisionHistoryLimit:i
        DaemonSetStatus currentNumberScheduled:i numberMisscheduled:i desiredNumberScheduled:i numberReady:i
          ~observedGeneration:i ~updatedNumberScheduled:i ~numberAvailable:i ~numberUnavailable:i collisionCount:i
          *conditions:DaemonSetCondition
        DaemonSetUpdateStrategy ~type rollingUpdate:RollingUpdateDaemonSet
        Deployment ~metadata:ObjectMeta ~spec:DeploymentSpec ~status:DeploymentStatus
        DeploymentCondition type status 4~reason ~message ~lastUpdateTime:Time ~lastTransitionTime:Time
        DeploymentSpec replicas:i selector:LabelSelector template:PodTemplateSpec ~strategy:DeploymentStrategy
          ~minReadySeconds:i revisionHistoryLimit:i ~paused:b 9progressDeadlineSeconds:i
        DeploymentStatus ~observedGeneration:i ~replicas:i ~updatedReplicas:i ~availableReplicas:i
          ~unavailableReplicas:i *conditions:DeploymentCondition ~readyReplicas:i collisionCount:i terminatingReplicas:i
        DeploymentStrategy ~type rollingUpdate:RollingUpdateDeployment
        DiscoveryEndpointPort name protocol port:i appProtocol
        Endpoint *addresses ~conditions:EndpointConditions hostname targetRef:ObjectReference +deprecatedTopology
          nodeName zone hints:EndpointHints
        EndpointConditions ready:b serving:b terminating:b
        EndpointHints *forZones:ForZone *forNodes:ForNode
        EndpointSlice ~metadata:ObjectMeta *endpoints:Endpoint *ports:DiscoveryEndpointPort addressType
        ExternalMetricSource metric:MetricIdentifier target:MetricTarget
        ExternalMetricStatus metric:MetricIdentifier current:MetricValueStatus
        ForNode name
        ForZone name
        HPAScalingPolicy type value:i periodSeconds:i
        HPAScalingRules selectPolicy *policies:HPAScalingPolicy stabilizationWindowSeconds:i tolerance:Quantity
        HTTPIngressPath ~path backend:IngressBackend pathType
        HTTPIngressRuleValue *paths:HTTPIngressPath
        HorizontalPodAutoscaler ~metadata:ObjectMeta ~spec:HorizontalPodAutoscalerSpec
          ~status:HorizontalPodAutoscalerStatus
        HorizontalPodAutoscalerBehavior scaleUp:HPAScalingRules scaleDown:HPAScalingRules
        HorizontalPodAutoscalerCondition type status ~lastTransitionTime:Time ~reason ~message observedGeneration:i
        HorizontalPodAutoscalerSpec scaleTargetRef:CrossVersionObjectReference minReplicas:i maxReplicas:i
          *metrics:MetricSpec behavior:HorizontalPodAutoscalerBehavior
        HorizontalPodAutoscalerStatus observedGeneration:i lastScaleTime:Time ~currentReplicas:i desiredReplicas:i
          *currentMetrics:MetricStatus *conditions:HorizontalPodAutoscalerCondition
        IPBlock cidr *except
        Ingress ~metadata:ObjectMeta ~spec:IngressSpec ~status:IngressStatus
        IngressBackend 3resource:TypedLocalObjectReference service:IngressServiceBackend
        IngressClass ~metadata:ObjectMeta ~spec:IngressClassSpec
        IngressClassParametersReference apiGroup kind name scope namespace
        IngressClassSpec ~controller parameters:IngressClassParametersReference
        IngressLoadBalancerIngress ~ip ~hostname 4*ports:IngressPortStatus
        IngressLoadBalancerStatus *ingress:IngressLoadBalancerIngress
        IngressPortStatus port:i protocol error
        IngressRule ~host ^:IngressRuleValue
        IngressRuleValue http:HTTPIngressRuleValue
        IngressServiceBackend name ~port:ServiceBackendPort
        IngressSpec defaultBackend:IngressBackend *tls:IngressTLS *rules:IngressRule ingressClassName
        IngressStatus ~loadBalancer:IngressLoadBalancerStatus
        IngressTLS *hosts ~secretName
        Job ~metadata:ObjectMeta ~spec:JobSpec ~status:JobStatus
        JobCondition type status ~lastProbeTime:Time ~lastTransitionTime:Time ~reason ~message
        JobSchedulingConfiguration
        JobSpec parallelism:i completions:i activeDeadlineSeconds:i selector:LabelSelector manualSelector:b
          template:PodTemplateSpec backoffLimit:i ttlSecondsAfterFinished:i completionMode suspend:b
          podFailurePolicy:PodFailurePolicy backoffLimitPerIndex:i maxFailedIndexes:i podReplacementPolicy managedBy
          successPolicy:SuccessPolicy scheduling:JobSchedulingConfiguration
        JobStatus *conditions:JobCondition startTime:Time completionTime:Time ~active:i ~succeeded:i ~failed:i
          ~completedIndexes uncountedTerminatedPods:UncountedTerminatedPods ready:i failedIndexes terminating:i
        JobTemplateSpec ~metadata:ObjectMeta ~spec:JobSpec
        Lease ~metadata:ObjectMeta ~spec:LeaseSpec
        LeaseSpec holderIdentity leaseDurationSeconds:i acquireTime:MicroTime renewTime:MicroTime leaseTransitions:i
          strategy preferredHolder
        MatchCondition name expression
        MetricIdentifier name selector:LabelSelector
        MetricSpec type object:ObjectMetricSource pods:PodsMetricSource resource:ResourceMetricSource
          external:ExternalMetricSource 7containerResource:ContainerResourceMetricSource
        MetricStatus type object:ObjectMetricStatus pods:PodsMetricStatus resource:ResourceMetricStatus
          external:ExternalMetricStatus 7containerResource:ContainerResourceMetricStatus
        MetricTarget type value:Quantity averageValue:Quantity averageUtilization:i
        MetricValueStatus value:Quantity averageValue:Quantity averageUtilization:i
        MutatingWebhook name clientConfig:WebhookClientConfig *rules:RuleWithOperations failurePolicy
          namespaceSelector:LabelSelector sideEffects timeoutSeconds:i *admissionReviewVersions matchPolicy
          reinvocationPolicy objectSelector:LabelSelector *matchConditions:MatchCondition
        MutatingWebhookConfiguration ~metadata:ObjectMeta *webhooks:MutatingWebhook
        NetworkPolicy ~metadata:ObjectMeta ~spec:NetworkPolicySpec
        NetworkPolicyEgressRule *ports:NetworkPolicyPort *to:NetworkPolicyPeer
        NetworkPolicyIngressRule *ports:NetworkPolicyPort *from:NetworkPolicyPeer
        NetworkPolicyPeer podSelector:LabelSelector namespaceSelector:LabelSelector ipBlock:IPBlock
        NetworkPolicyPort protocol port:IntOrString endPort:i
        NetworkPolicySpec podSelector:LabelSelector *ingress:NetworkPolicyIngressRule *egress:NetworkPolicyEgressRule
          *policyTypes
        ObjectMetricSource describedObject:CrossVersionObjectReference target:MetricTarget metric:MetricIdentifier
        ObjectMetricStatus metric:MetricIdentifier current:MetricValueStatus describedObject:CrossVersionObjectReference
        Overhead +podFixed:Quantity
        PodDisruptionBudget ~metadata:ObjectMeta ~spec:PodDisruptionBudgetSpec ~status:PodDisruptionBudgetStatus
        PodDisruptionBudgetSpec minAvailable:IntOrString selector:LabelSelector maxUnavailable:IntOrString
          unhealthyPodEvictionPolicy
        PodDisruptionBudgetStatus ~observedGeneration:i +disruptedPods:Time disruptionsAllowed:i currentHealthy:i
          desiredHealthy:i expectedPods:i *conditions:Condition
        PodFailurePolicy *rules:PodFailurePolicyRule
        PodFailurePolicyOnExitCodesRequirement containerName operator *values:i
        PodFailurePolicyOnPodConditionsPattern type status
        PodFailurePolicyRule action onExitCodes:PodFailurePolicyOnExitCodesRequirement
          *onPodConditions:PodFailurePolicyOnPodConditionsPattern
        PodsMetricSource metric:MetricIdentifier target:MetricTarget
        PodsMetricStatus metric:MetricIdentifier current:MetricValueStatus
        PolicyRule *verbs *apiGroups *resources *resourceNames *nonResourceURLs
        PriorityClass ~metadata:ObjectMeta value:i ~globalDefault:b ~description preemptionPolicy
        ReplicaSet ~metadata:ObjectMeta ~spec:ReplicaSetSpec ~status:ReplicaSetStatus
        ReplicaSetCondition type status ~lastTransitionTime:Time ~reason ~message
        ReplicaSetSpec replicas:i selector:LabelSelector ~template:PodTemplateSpec ~minReadySeconds:i
        ReplicaSetStatus replicas:i ~fullyLabeledReplicas:i ~observedGeneration:i ~readyReplicas:i ~availableReplicas:i
          *conditions:ReplicaSetCondition terminatingReplicas:i
        ResourceMetricSource name target:MetricTarget
        ResourceMetricStatus name current:MetricValueStatus
        Role ~metadata:ObjectMeta *rules:PolicyRule
        RoleBinding ~metadata:ObjectMeta *subjects:Subject roleRef:RoleRef
        RoleRef apiGroup kind name
        RollingUpdateDaemonSet maxUnavailable:IntOrString maxSurge:IntOrString
        RollingUpdateDeployment maxUnavailable:IntOrString maxSurge:IntOrString
        RollingUpdateStatefulSetStrategy partition:i maxUnavailable:IntOrString
        Rule *apiGroups *apiVersions *resources scope
        RuleWithOperations *operations ^:Rule
        RuntimeClass ~metadata:ObjectMeta handler overhead:Overhead scheduling:Scheduling
        Scheduling +nodeSelector *tolerations:Toleration
        ServiceBackendPort ~name ~number:i
        ServiceReference namespace name path port:i
        StatefulSet ~metadata:ObjectMeta ~spec:StatefulSetSpec ~status:StatefulSetStatus
        StatefulSetCondition type status ~lastTransitionTime:Time ~reason ~message
        StatefulSetOrdinals start:i
        StatefulSetPersistentVolumeClaimRetentionPolicy ~whenDeleted ~whenScaled
        StatefulSetSpec replicas:i selector:LabelSelector template:PodTemplateSpec
          *volumeClaimTemplates:PersistentVolumeClaim serviceName ~podManagementPolicy
          ~updateStrategy:StatefulSetUpdateStrategy revisionHistoryLimit:i ~minReadySeconds:i
          persistentVolumeClaimRetentionPolicy:StatefulSetPersistentVolumeClaimRetentionPolicy
          ordinals:StatefulSetOrdinals
        StatefulSetStatus ~observedGeneration:i replicas:i ~readyReplicas:i ~currentReplicas:i ~updatedReplicas:i
          ~currentRevision ~updateRevision 9collisionCount:i *conditions:StatefulSetCondition availableReplicas:i
        StatefulSetUpdateStrategy ~type rollingUpdate:RollingUpdateStatefulSetStrategy
        StorageClass ~metadata:ObjectMeta provisioner +parameters reclaimPolicy *mountOptions allowVolumeExpansion:b
          volumeBindingMode *allowedTopologies:TopologySelectorTerm
        StorageHealth name *healthConditions:StorageHealthCondition
        StorageHealthCondition status reason ~message accessMode volumeMode ~lastTransitionTime:Time
        Subject kind ~apiGroup name ~namespace
        SuccessPolicy *rules:SuccessPolicyRule
        SuccessPolicyRule succeededIndexes succeededCount:i
        TokenRequest audience expirationSeconds:i
        UncountedTerminatedPods *succeeded *failed
        ValidatingWebhook name clientConfig:WebhookClientConfig *rules:RuleWithOperations failurePolicy
          namespaceSelector:LabelSelector sideEffects timeoutSeconds:i *admissionReviewVersions matchPolicy
          objectSelector:LabelSelector *matchConditions:MatchCondition
        ValidatingWebhookConfiguration ~metadata:ObjectMeta *webhooks:ValidatingWebhook
        VolumeAttachment ~metadata:ObjectMeta spec:VolumeAttachmentSpec ~status:VolumeAttachmentStatus
        VolumeAttachmentSource persistentVolumeName inlineVolumeSpec:PersistentVolumeSpec
        VolumeAttachmentSpec attacher source:VolumeAttachmentSource nodeName
        VolumeAttachmentStatus attached:b +attachmentMetadata attachError:VolumeError detachError:VolumeError
        VolumeError ~time:Time ~message errorCode:i
        VolumeNodeResources count:i
        WebhookClientConfig service:ServiceReference ~caBundle:x url
        """
}
