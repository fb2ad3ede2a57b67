extension ObjectFields {
    /// The messages of the core group and of metadata.
    static let core = """
        AWSElasticBlockStoreVolumeSource volumeID ~fsType ~partition:i ~readOnly:b
        Affinity nodeAffinity:NodeAffinity podAffinity:PodAffinity podAntiAffinity:PodAntiAffinity
        AppArmorProfile type localhostProfile
        AttachedVolume name devicePath
        AzureDiskVolumeSource diskName diskURI cachingMode fsType readOnly:b kind
        AzureFilePersistentVolumeSource secretName shareName ~readOnly:b secretNamespace
        AzureFileVolumeSource secretName shareName ~readOnly:b
        CSIPersistentVolumeSource driver volumeHandle ~readOnly:b ~fsType +volumeAttributes
          controllerPublishSecretRef:SecretReference nodeStageSecretRef:SecretReference
          nodePublishSecretRef:SecretReference controllerExpandSecretRef:SecretReference
          nodeExpandSecretRef:SecretReference
        CSIVolumeSource driver readOnly:b fsType +volumeAttributes nodePublishSecretRef:LocalObjectReference
        Capabilities *add *drop
        CephFSPersistentVolumeSource *monitors ~path ~user ~secretFile secretRef:SecretReference ~readOnly:b
        CephFSVolumeSource *monitors ~path ~user ~secretFile secretRef:LocalObjectReference ~readOnly:b
        CinderPersistentVolumeSource volumeID ~fsType ~readOnly:b secretRef:SecretReference
        CinderVolumeSource volumeID ~fsType ~readOnly:b secretRef:LocalObjectReference
        ClientIPConfig timeoutSeconds:i
        ClusterTrustBundleProjection name signerName labelSelector:LabelSelector path optional:b user:i
        Condition type status ~observedGeneration:i lastTransitionTime:Time reason message
        ConfigMap ~metadata:ObjectMeta +data +binaryData:x immutable:b
        ConfigMapEnvSource ^:LocalObjectReference optional:b
        ConfigMapKeySelector ^:LocalObjectReference key optional:b
        ConfigMapNodeConfigSource namespace name ~uid ~resourceVersion kubeletConfigKey
        ConfigMapProjection ^:LocalObjectReference *items:KeyToPath 4optional:b
        ConfigMapVolumeSource ^:LocalObjectReference *items:KeyToPath defaultMode:i optional:b defaultUser:i
        Container name ~image *command *args ~workingDir *ports:ContainerPort *env:EnvVar
          ~resources:ResourceRequirements *volumeMounts:VolumeMount livenessProbe:Probe readinessProbe:Probe
          lifecycle:Lifecycle ~terminationMessagePath ~imagePullPolicy securityContext:SecurityContext ~stdin:b
          ~stdinOnce:b ~tty:b *envFrom:EnvFromSource ~terminationMessagePolicy *volumeDevices:VolumeDevice
          startupProbe:Probe *resizePolicy:ContainerResizePolicy restartPolicy *restartPolicyRules:ContainerRestartRule
        ContainerExtendedResourceRequest containerName resourceName requestName
        ContainerImage *names ~sizeBytes:i
        ContainerPort ~name ~hostPort:i containerPort:i ~protocol ~hostIP
        ContainerResizePolicy resourceName restartPolicy
        ContainerRestartRule ~action exitCodes:ContainerRestartRuleOnExitCodes
        ContainerRestartRuleOnExitCodes ~operator *values:i
        ContainerState waiting:ContainerStateWaiting running:ContainerStateRunning terminated:ContainerStateTerminated
        ContainerStateRunning ~startedAt:Time
        ContainerStateTerminated exitCode:i ~signal:i ~reason ~message ~startedAt:Time ~finishedAt:Time ~containerID
        ContainerStateWaiting ~reason ~message
        ContainerStatus name ~state:ContainerState ~lastState:ContainerState ready:b restartCount:i image imageID
          ~containerID started:b +allocatedResources:Quantity resources:ResourceRequirements
          *volumeMounts:VolumeMountStatus user:ContainerUser *allocatedResourcesStatus:ResourceStatus stopSignal
        ContainerUser linux:LinuxContainerUser
        DaemonEndpoint Port:i
        DownwardAPIProjection *items:DownwardAPIVolumeFile
        DownwardAPIVolumeFile path fieldRef:ObjectFieldSelector resourceFieldRef:ResourceFieldSelector mode:i user:i
        DownwardAPIVolumeSource *items:DownwardAPIVolumeFile defaultMode:i defaultUser:i
        EmptyDirVolumeSource ~medium sizeLimit:Quantity mode:i
        EndpointAddress ip targetRef:ObjectReference ~hostname nodeName
        EndpointPort ~name port:i ~protocol appProtocol
        EndpointSubset *addresses:EndpointAddress *notReadyAddresses:EndpointAddress *ports:EndpointPort
        Endpoints ~metadata:ObjectMeta *subsets:EndpointSubset
        EnvFromSource ~prefix configMapRef:ConfigMapEnvSource secretRef:SecretEnvSource
        EnvVar name ~value valueFrom:EnvVarSource
        EnvVarSource fieldRef:ObjectFieldSelector resourceFieldRef:ResourceFieldSelector
          configMapKeyRef:ConfigMapKeySelector secretKeyRef:SecretKeySelector fileKeyRef:FileKeySelector
        EphemeralContainer ^:EphemeralContainerCommon ~targetContainerName
        EphemeralContainerCommon name ~image *command *args ~workingDir *ports:ContainerPort *env:EnvVar
          ~resources:ResourceRequirements *volumeMounts:VolumeMount livenessProbe:Probe readinessProbe:Probe
          lifecycle:Lifecycle ~terminationMessagePath ~imagePullPolicy securityContext:SecurityContext ~stdin:b
          ~stdinOnce:b ~tty:b *envFrom:EnvFromSource ~terminationMessagePolicy *volumeDevices:VolumeDevice
          startupProbe:Probe *resizePolicy:ContainerResizePolicy restartPolicy *restartPolicyRules:ContainerRestartRule
        EphemeralVolumeSource volumeClaimTemplate:PersistentVolumeClaimTemplate
        Event metadata:ObjectMeta involvedObject:ObjectReference ~reason ~message ~source:EventSource
          ~firstTimestamp:Time ~lastTimestamp:Time ~count:i ~type ~eventTime:MicroTime series:EventSeries ~action
          related:ObjectReference reportingComponent reportingInstance
        EventSeries ~count:i ~lastObservedTime:MicroTime
        EventSource ~component ~host
        EvictionResponder name priority:i
        ExecAction *command
        FCVolumeSource *targetWWNs lun:i ~fsType ~readOnly:b *wwids
        FileKeySelector volumeName path key optional:b
        FlexPersistentVolumeSource driver ~fsType secretRef:SecretReference ~readOnly:b +options
        FlexVolumeSource driver ~fsType secretRef:LocalObjectReference ~readOnly:b +options
        FlockerVolumeSource ~datasetName ~datasetUUID
        GCEPersistentDiskVolumeSource pdName ~fsType ~partition:i ~readOnly:b
        GRPCAction port:i service mode
        GitRepoVolumeSource repository ~revision ~directory
        GlusterfsPersistentVolumeSource endpoints path ~readOnly:b endpointsNamespace
        GlusterfsVolumeSource endpoints path ~readOnly:b
        HTTPGetAction ~path port:IntOrString ~host ~scheme *httpHeaders:HTTPHeader protocol
        HTTPHeader name value
        HostAlias ip *hostnames
        HostIP ip
        HostPathVolumeSource path type
        ISCSIPersistentVolumeSource targetPortal iqn lun:i ~iscsiInterface ~fsType ~readOnly:b *portals
          ~chapAuthDiscovery:b 10secretRef:SecretReference ~chapAuthSession:b initiatorName
        ISCSIVolumeSource targetPortal iqn lun:i ~iscsiInterface ~fsType ~readOnly:b *portals ~chapAuthDiscovery:b
          10secretRef:LocalObjectReference ~chapAuthSession:b initiatorName
        ImageVolumeSource ~reference ~pullPolicy
        ImageVolumeStatus ~imageRef
        KeyToPath key path mode:i user:i
        LabelSelector +matchLabels *matchExpressions:LabelSelectorRequirement
        LabelSelectorRequirement key operator *values
        Lifecycle postStart:LifecycleHandler preStop:LifecycleHandler stopSignal
        LifecycleHandler exec:ExecAction httpGet:HTTPGetAction tcpSocket:TCPSocketAction sleep:SleepAction
        LimitRange ~metadata:ObjectMeta ~spec:LimitRangeSpec
        LimitRangeItem type +max:Quantity +min:Quantity +default:Quantity +defaultRequest:Quantity
          +maxLimitRequestRatio:Quantity
        LimitRangeSpec *limits:LimitRangeItem
        LinuxContainerUser uid:i gid:i *supplementalGroups:i
        LoadBalancerIngress ~ip ~hostname ipMode *ports:PortStatus
        LoadBalancerStatus *ingress:LoadBalancerIngress
        LocalObjectReference ~name
        LocalVolumeSource path fsType
        ModifyVolumeStatus ~targetVolumeAttributesClassName status
        NFSVolumeSource server path ~readOnly:b
        Namespace ~metadata:ObjectMeta ~spec:NamespaceSpec ~status:NamespaceStatus
        NamespaceCondition type status 4~lastTransitionTime:Time ~reason ~message
        NamespaceSpec *finalizers
        NamespaceStatus ~phase *conditions:NamespaceCondition
        Node ~metadata:ObjectMeta ~spec:NodeSpec ~status:NodeStatus
        NodeAddress type address
        NodeAffinity requiredDuringSchedulingIgnoredDuringExecution:NodeSelector
          *preferredDuringSchedulingIgnoredDuringExecution:PreferredSchedulingTerm
        NodeAllocatableMappedResources name quantity:Quantity
        NodeAllocatableOverheadResources name perPod:Quantity perContainer:Quantity
        NodeAllocatableResourceClaimStatus resourceClaimName *containers 4*mapping:NodeAllocatableMappedResources
          *overhead:NodeAllocatableOverheadResources
        NodeCondition type status ~lastHeartbeatTime:Time ~lastTransitionTime:Time ~reason ~message
        NodeConfigSource 2configMap:ConfigMapNodeConfigSource
        NodeConfigStatus assigned:NodeConfigSource active:NodeConfigSource lastKnownGood:NodeConfigSource ~error
        NodeDaemonEndpoints ~kubeletEndpoint:DaemonEndpoint
        NodeFeatures supplementalGroupsPolicy:b
        NodePodPreemptionPolicy *disableResizePreemption
        NodeRuntimeHandler name features:NodeRuntimeHandlerFeatures
        NodeRuntimeHandlerFeatures recursiveReadOnlyMounts:b userNamespaces:b
        NodeSelector *nodeSelectorTerms:NodeSelectorTerm
        NodeSelectorRequirement key operator *values
        NodeSelectorTerm *matchExpressions:NodeSelectorRequirement *matchFields:NodeSelectorRequirement
        NodeSpec ~podCIDR ~externalID ~providerID ~unschedulable:b *taints:Taint configSource:NodeConfigSource *podCIDRs
          podPreemptionPolicy:NodePodPreemptionPolicy
        NodeStatus +capacity:Quantity +allocatable:Quantity ~phase *conditions:NodeCondition *addresses:NodeAddress
          ~daemonEndpoints:NodeDaemonEndpoints ~nodeInfo:NodeSystemInfo *images:ContainerImage *volumesInUse
          *volumesAttached:AttachedVolume config:NodeConfigStatus *runtimeHandlers:NodeRuntimeHandler
          features:NodeFeatures *declaredFeatures
        NodeSwapStatus capacity:i
        NodeSystemInfo machineID systemUUID bootID kernelVersion osImage containerRuntimeVersion kubeletVersion
          kubeProxyVersion operatingSystem architecture swap:NodeSwapStatus
        ObjectFieldSelector ~apiVersion fieldPath
        ObjectIdentity name 3namespace 5uid 7generation:i
        ObjectMeta ~name ~generateName ~namespace ~selfLink ~uid ~resourceVersion ~generation:i ~creationTimestamp:Time
          deletionTimestamp:Time deletionGracePeriodSeconds:i +labels +annotations *ownerReferences:OwnerReference
          *finalizers ~clusterName 17*managedFields:-
        ObjectReference ~kind ~namespace ~name ~uid ~apiVersion ~resourceVersion ~fieldPath
        OwnerReference kind 3name uid apiVersion controller:b blockOwnerDeletion:b
        PersistentVolume ~metadata:ObjectMeta ~spec:PersistentVolumeSpec ~status:PersistentVolumeStatus
        PersistentVolumeClaim ~metadata:ObjectMeta ~spec:PersistentVolumeClaimSpec ~status:PersistentVolumeClaimStatus
        PersistentVolumeClaimCondition type status ~lastProbeTime:Time ~lastTransitionTime:Time ~reason ~message
        PersistentVolumeClaimSpec *accessModes ~resources:VolumeResourceRequirements ~volumeName selector:LabelSelector
          storageClassName volumeMode dataSource:TypedLocalObjectReference dataSourceRef:TypedObjectReference
          volumeAttributesClassName
        PersistentVolumeClaimStatus ~phase *accessModes +capacity:Quantity *conditions:PersistentVolumeClaimCondition
          +allocatedResources:Quantity 7+allocatedResourceStatuses currentVolumeAttributesClassName
          modifyVolumeStatus:ModifyVolumeStatus healthStatus:VolumeHealthStatus
        PersistentVolumeClaimTemplate ~metadata:ObjectMeta spec:PersistentVolumeClaimSpec
        PersistentVolumeClaimVolumeSource claimName ~readOnly:b
        PersistentVolumeSource gcePersistentDisk:GCEPersistentDiskVolumeSource
          awsElasticBlockStore:AWSElasticBlockStoreVolumeSource hostPath:HostPathVolumeSource
          glusterfs:GlusterfsPersistentVolumeSource nfs:NFSVolumeSource rbd:RBDPersistentVolumeSource
          iscsi:ISCSIPersistentVolumeSource cinder:CinderPersistentVolumeSource cephfs:CephFSPersistentVolumeSource
          fc:FCVolumeSource flocker:FlockerVolumeSource flexVolume:FlexPersistentVolumeSource
          azureFile:AzureFilePersistentVolumeSource vsphereVolume:VsphereVirtualDiskVolumeSource
          quobyte:QuobyteVolumeSource azureDisk:AzureDiskVolumeSource
          photonPersistentDisk:PhotonPersistentDiskVolumeSource portworxVolume:PortworxVolumeSource
          scaleIO:ScaleIOPersistentVolumeSource local:LocalVolumeSource storageos:StorageOSPersistentVolumeSource
          csi:CSIPersistentVolumeSource
        PersistentVolumeSpec +capacity:Quantity ^:PersistentVolumeSource *accessModes claimRef:ObjectReference
          ~persistentVolumeReclaimPolicy ~storageClassName *mountOptions volumeMode nodeAffinity:VolumeNodeAffinity
          volumeAttributesClassName
        PersistentVolumeStatus ~phase ~message ~reason lastPhaseTransitionTime:Time
        PhotonPersistentDiskVolumeSource pdID ~fsType
        Pod ~metadata:ObjectMeta ~spec:PodSpec ~status:PodStatus
        PodAffinity *requiredDuringSchedulingIgnoredDuringExecution:PodAffinityTerm
          *preferredDuringSchedulingIgnoredDuringExecution:WeightedPodAffinityTerm
        PodAffinityTerm labelSelector:LabelSelector *namespaces topologyKey namespaceSelector:LabelSelector
          *matchLabelKeys *mismatchLabelKeys
        PodAntiAffinity *requiredDuringSchedulingIgnoredDuringExecution:PodAffinityTerm
          *preferredDuringSchedulingIgnoredDuringExecution:WeightedPodAffinityTerm
        PodCertificateProjection ~signerName ~keyType maxExpirationSeconds:i ~credentialBundlePath ~keyPath
          ~certificateChainPath +userAnnotations user:i
        PodCondition type status ~lastProbeTime:Time ~lastTransitionTime:Time ~reason ~message ~observedGeneration:i
        PodDNSConfig *nameservers *searches *options:PodDNSConfigOption
        PodDNSConfigOption ~name value
        PodExtendedResourceClaimStatus *requestMappings:ContainerExtendedResourceRequest resourceClaimName
        PodIP ip
        PodOS name
        PodReadinessGate conditionType
        PodResourceClaim name 3resourceClaimName resourceClaimTemplateName
        PodResourceClaimStatus name resourceClaimName
        PodSchedulingGate name
        PodSchedulingGroup podGroupName
        PodSecurityContext seLinuxOptions:SELinuxOptions runAsUser:i runAsNonRoot:b *supplementalGroups:i fsGroup:i
          runAsGroup:i *sysctls:Sysctl windowsOptions:WindowsSecurityContextOptions fsGroupChangePolicy
          seccompProfile:SeccompProfile appArmorProfile:AppArmorProfile supplementalGroupsPolicy seLinuxChangePolicy
        PodSpec *volumes:Volume *containers:Container ~restartPolicy terminationGracePeriodSeconds:i
          activeDeadlineSeconds:i ~dnsPolicy +nodeSelector ~serviceAccountName ~serviceAccount ~nodeName ~hostNetwork:b
          ~hostPID:b ~hostIPC:b securityContext:PodSecurityContext *imagePullSecrets:LocalObjectReference ~hostname
          ~subdomain affinity:Affinity ~schedulerName *initContainers:Container automountServiceAccountToken:b
          *tolerations:Toleration *hostAliases:HostAlias ~priorityClassName priority:i dnsConfig:PodDNSConfig
          shareProcessNamespace:b *readinessGates:PodReadinessGate runtimeClassName enableServiceLinks:b
          preemptionPolicy +overhead:Quantity *topologySpreadConstraints:TopologySpreadConstraint
          *ephemeralContainers:EphemeralContainer setHostnameAsFQDN:b os:PodOS hostUsers:b
          *schedulingGates:PodSchedulingGate *resourceClaims:PodResourceClaim resources:ResourceRequirements
          hostnameOverride 43schedulingGroup:PodSchedulingGroup *evictionResponders:EvictionResponder
        PodStatus ~phase *conditions:PodCondition ~message ~reason ~hostIP ~podIP startTime:Time
          *containerStatuses:ContainerStatus ~qosClass *initContainerStatuses:ContainerStatus ~nominatedNodeName
          *podIPs:PodIP *ephemeralContainerStatuses:ContainerStatus ~resize
          *resourceClaimStatuses:PodResourceClaimStatus *hostIPs:HostIP ~observedGeneration:i
          extendedResourceClaimStatus:PodExtendedResourceClaimStatus +allocatedResources:Quantity
          resources:ResourceRequirements *nodeAllocatableResourceClaimStatuses:NodeAllocatableResourceClaimStatus
          *volumeHealth:PodVolumeHealth
        PodTemplate ~metadata:ObjectMeta ~template:PodTemplateSpec
        PodTemplateSpec ~metadata:ObjectMeta ~spec:PodSpec
        PodVolumeHealth name *healthConditions:VolumeHealthCondition ~lastTransitionTime:Time
        PortStatus port:i protocol error
        PortworxVolumeSource volumeID ~fsType ~readOnly:b
        PreferredSchedulingTerm weight:i preference:NodeSelectorTerm
        Probe ^:ProbeHandler ~initialDelaySeconds:i ~timeoutSeconds:i ~periodSeconds:i ~successThreshold:i
          ~failureThreshold:i terminationGracePeriodSeconds:i
        ProbeHandler exec:ExecAction httpGet:HTTPGetAction tcpSocket:TCPSocketAction grpc:GRPCAction
        ProjectedVolumeSource *sources:VolumeProjection defaultMode:i defaultUser:i
        QuobyteVolumeSource registry volume ~readOnly:b ~user ~group ~tenant
        RBDPersistentVolumeSource *monitors image ~fsType ~pool ~user ~keyring secretRef:SecretReference ~readOnly:b
        RBDVolumeSource *monitors image ~fsType ~pool ~user ~keyring secretRef:LocalObjectReference ~readOnly:b
        ReplicationController ~metadata:ObjectMeta ~spec:ReplicationControllerSpec ~status:ReplicationControllerStatus
        ReplicationControllerCondition type status ~lastTransitionTime:Time ~reason ~message
        ReplicationControllerSpec replicas:i +selector template:PodTemplateSpec ~minReadySeconds:i
        ReplicationControllerStatus replicas:i ~fullyLabeledReplicas:i ~observedGeneration:i ~readyReplicas:i
          ~availableReplicas:i *conditions:ReplicationControllerCondition
        ResourceClaim name ~request
        ResourceFieldSelector ~containerName resource ~divisor:Quantity
        ResourceHealth resourceID ~health 6message
        ResourceQuota ~metadata:ObjectMeta ~spec:ResourceQuotaSpec ~status:ResourceQuotaStatus
        ResourceQuotaSpec +hard:Quantity *scopes scopeSelector:ScopeSelector
        ResourceQuotaStatus +hard:Quantity +used:Quantity
        ResourceRequirements +limits:Quantity +requests:Quantity *claims:ResourceClaim
        ResourceStatus name *resources:ResourceHealth
        SELinuxOptions ~user ~role ~type ~level
        ScaleIOPersistentVolumeSource gateway system secretRef:SecretReference ~sslEnabled:b ~protectionDomain
          ~storagePool ~storageMode ~volumeName ~fsType ~readOnly:b
        ScaleIOVolumeSource gateway system secretRef:LocalObjectReference ~sslEnabled:b ~protectionDomain ~storagePool
          ~storageMode ~volumeName ~fsType ~readOnly:b
        ScopeSelector *matchExpressions:ScopedResourceSelectorRequirement
        ScopedResourceSelectorRequirement scopeName operator *values
        SeccompProfile type localhostProfile
        Secret ~metadata:ObjectMeta +data:x ~type +stringData immutable:b
        SecretEnvSource ^:LocalObjectReference optional:b
        SecretKeySelector ^:LocalObjectReference key optional:b
        SecretProjection ^:LocalObjectReference *items:KeyToPath 4optional:b
        SecretReference ~name ~namespace
        SecretVolumeSource ~secretName *items:KeyToPath defaultMode:i optional:b defaultUser:i
        SecurityContext capabilities:Capabilities privileged:b seLinuxOptions:SELinuxOptions runAsUser:i runAsNonRoot:b
          readOnlyRootFilesystem:b allowPrivilegeEscalation:b runAsGroup:i procMount
          windowsOptions:WindowsSecurityContextOptions seccompProfile:SeccompProfile appArmorProfile:AppArmorProfile
        Service ~metadata:ObjectMeta ~spec:ServiceSpec ~status:ServiceStatus
        ServiceAccount ~metadata:ObjectMeta *secrets:ObjectReference *imagePullSecrets:LocalObjectReference
          automountServiceAccountToken:b
        ServiceAccountTokenProjection ~audience expirationSeconds:i path user:i
        ServicePort ~name ~protocol port:i ~targetPort:IntOrString ~nodePort:i appProtocol
        ServiceSpec *ports:ServicePort +selector ~clusterIP ~type *externalIPs 7~sessionAffinity ~loadBalancerIP
          *loadBalancerSourceRanges ~externalName ~externalTrafficPolicy ~healthCheckNodePort:i
          ~publishNotReadyAddresses:b sessionAffinityConfig:SessionAffinityConfig 17ipFamilyPolicy *clusterIPs
          *ipFamilies allocateLoadBalancerNodePorts:b loadBalancerClass internalTrafficPolicy trafficDistribution
        ServiceStatus ~loadBalancer:LoadBalancerStatus *conditions:Condition
        SessionAffinityConfig clientIP:ClientIPConfig
        SleepAction seconds:i
        StorageOSPersistentVolumeSource ~volumeName ~volumeNamespace ~fsType ~readOnly:b secretRef:ObjectReference
        StorageOSVolumeSource ~volumeName ~volumeNamespace ~fsType ~readOnly:b secretRef:LocalObjectReference
        Sysctl name value
        TCPSocketAction port:IntOrString ~host
        Taint key ~value effect timeAdded:Time
        Toleration ~key ~operator ~value ~effect tolerationSeconds:i
        TopologySelectorLabelRequirement key *values
        TopologySelectorTerm *matchLabelExpressions:TopologySelectorLabelRequirement
        TopologySpreadConstraint maxSkew:i topologyKey whenUnsatisfiable labelSelector:LabelSelector minDomains:i
          nodeAffinityPolicy nodeTaintsPolicy *matchLabelKeys
        TypeMeta apiVersion kind
        TypedLocalObjectReference apiGroup kind name
        TypedObjectReference apiGroup kind name namespace
        Volume name ^:VolumeSource
        VolumeDevice name devicePath
        VolumeHealthCondition status reason ~message
        VolumeHealthStatus *healthConditions:VolumeHealthCondition ~lastTransitionTime:Time
        VolumeMount name ~readOnly:b mountPath ~subPath mountPropagation ~subPathExpr recursiveReadOnly
          *bindMountOptions
        VolumeMountStatus name mountPath ~readOnly:b recursiveReadOnly volumeStatus:VolumeStatus
        VolumeNodeAffinity required:NodeSelector
        VolumeProjection secret:SecretProjection downwardAPI:DownwardAPIProjection configMap:ConfigMapProjection
          serviceAccountToken:ServiceAccountTokenProjection clusterTrustBundle:ClusterTrustBundleProjection
          podCertificate:PodCertificateProjection
        VolumeResourceRequirements +limits:Quantity +requests:Quantity
        VolumeSource hostPath:HostPathVolumeSource emptyDir:EmptyDirVolumeSource
          gcePersistentDisk:GCEPersistentDiskVolumeSource awsElasticBlockStore:AWSElasticBlockStoreVolumeSource
          gitRepo:GitRepoVolumeSource secret:SecretVolumeSource nfs:NFSVolumeSource iscsi:ISCSIVolumeSource
          glusterfs:GlusterfsVolumeSource persistentVolumeClaim:PersistentVolumeClaimVolumeSource rbd:RBDVolumeSource
          flexVolume:FlexVolumeSource cinder:CinderVolumeSource cephfs:CephFSVolumeSource flocker:FlockerVolumeSource
          downwardAPI:DownwardAPIVolumeSource fc:FCVolumeSource azureFile:AzureFileVolumeSource
          configMap:ConfigMapVolumeSource vsphereVolume:VsphereVirtualDiskVolumeSource quobyte:QuobyteVolumeSource
          azureDisk:AzureDiskVolumeSource photonPersistentDisk:PhotonPersistentDiskVolumeSource
          portworxVolume:PortworxVolumeSource scaleIO:ScaleIOVolumeSource projected:ProjectedVolumeSource
          storageos:StorageOSVolumeSource csi:CSIVolumeSource ephemeral:EphemeralVolumeSource image:ImageVolumeSource
        VolumeStatus image:ImageVolumeStatus
        VsphereVirtualDiskVolumeSource volumePath ~fsType ~storagePolicyName ~storagePolicyID
        WeightedPodAffinityTerm weight:i podAffinityTerm:PodAffinityTerm
        WindowsSecurityContextOptions gmsaCredentialSpecName gmsaCredentialSpec runAsUserName hostProcess:b
        """
}
