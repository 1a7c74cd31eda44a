// Lists unit options, including every service option of systemd 252, grouped by how the supervisor
// treats them. docs/components/cloud-configs.md has the same information as a table.
import { directoryOptions } from './service-directories.js';
import { limitOptions } from './service-limits.js';

const splitNames = (text: string): readonly string[] => text.trim().split(/\s+/);

/** Options that are accepted without a warning. They are either implemented or irrelevant on a process node. */
export const supportedOptions = {
  Unit: new Set(
    splitNames(`
      Description Documentation SourcePath
      After Before Requires Requisite Wants BindsTo PartOf Conflicts OnFailure OnSuccess
      PropagatesReloadTo ReloadPropagatedFrom PropagatesStopTo StopPropagatedFrom
      BindTo PropagateReloadTo PropagateReloadFrom RequiresOverridable RequisiteOverridable
      StartLimitBurst StartLimitInterval StartLimitIntervalSec
      StopWhenUnneeded RefuseManualStart RefuseManualStop
      DefaultDependencies IgnoreOnIsolate AllowIsolate RequiresMountsFor CollectMode OnFailureJobMode
      OnSuccessJobMode OnFailureIsolate`),
  ),
  Service: new Set([
    ...splitNames(`
      Type ExecCondition ExecStartPre ExecStart ExecStartPost ExecReload ExecStop ExecStopPost
      Restart RestartSec SuccessExitStatus RestartPreventExitStatus RestartForceExitStatus
      RemainAfterExit TimeoutStartSec TimeoutStopSec TimeoutSec RuntimeMaxSec
      StartLimitBurst StartLimitInterval
      KillMode KillSignal SendSIGKILL SendSIGHUP FinalKillSignal
      PIDFile GuessMainPID NotifyAccess WatchdogSec WatchdogSignal
      Environment EnvironmentFile PassEnvironment UnsetEnvironment
      WorkingDirectory UMask User Group PermissionsStartOnly
      Nice OOMScoreAdjust IOSchedulingClass IOSchedulingPriority
      StandardInput StandardOutput StandardError
      RuntimeDirectoryPreserve
      SyslogIdentifier SyslogFacility SyslogLevel SyslogLevelPrefix TTYPath TTYReset TTYVHangup
      TTYVTDisallocate UtmpIdentifier UtmpMode TasksMax Slice Delegate MountFlags TimeoutCleanSec
      CPUAccounting MemoryAccounting IOAccounting BlockIOAccounting TasksAccounting IPAccounting`),
    ...limitOptions,
    ...directoryOptions,
  ]),
  Socket: new Set(
    splitNames(
      `ListenStream ListenDatagram ListenSequentialPacket ListenFIFO ListenSpecial ListenNetlink
      ListenMessageQueue ListenUSBFunction Accept Service SocketMode SocketUser SocketGroup DirectoryMode
      Backlog FileDescriptorName RemoveOnStop BindIPv6Only FreeBind ReusePort MaxConnections TimeoutSec`,
    ),
  ),
  Timer: new Set(
    splitNames(`
      OnActiveSec OnBootSec OnStartupSec OnUnitActiveSec OnUnitInactiveSec OnCalendar AccuracySec
      RandomizedDelaySec FixedRandomDelay Persistent RemainAfterElapse WakeSystem Unit`),
  ),
  Path: new Set(
    splitNames(`
      PathExists PathExistsGlob PathChanged PathModified DirectoryNotEmpty Unit MakeDirectory
      DirectoryMode TriggerLimitIntervalSec TriggerLimitBurst`),
  ),
  Install: new Set(splitNames('WantedBy RequiredBy Alias Also DefaultInstance')),
} satisfies Readonly<Record<string, ReadonlySet<string>>>;

/** Valid systemd options that are ignored, because the service behaves the same without them. */
export const ignorableOptions: ReadonlySet<string> = new Set(
  splitNames(`
    JoinsNamespaceOf JobTimeoutSec JobRunningTimeoutSec
    JobTimeoutRebootArgument FailureActionExitStatus SuccessActionExitStatus RebootArgument
    TimeoutAbortSec TimeoutStartFailureMode TimeoutStopFailureMode RuntimeRandomizedExtraSec
    RootDirectoryStartOnly NonBlocking BusName FileDescriptorStoreMax OOMPolicy
    RestartKillSignal SupplementaryGroups CoredumpFilter CPUSchedulingPolicy CPUSchedulingPriority
    CPUSchedulingResetOnFork CPUAffinity NUMAPolicy NUMAMask DynamicUser RemoveIPC TTYRows TTYColumns
    LogLevelMax LogRateLimitIntervalSec LogRateLimitBurst LogExtraFields SecureBits
    CapabilityBoundingSet AmbientCapabilities TimerSlackNSec NoNewPrivileges KeyringMode ProtectProc
    ProcSubset SystemCallFilter SystemCallArchitectures SystemCallErrorNumber SystemCallLog
    MemoryDenyWriteExecute RestrictNamespaces RestrictRealtime RestrictSUIDSGID
    RestrictAddressFamilies LockPersonality RestrictFileSystems ReadWriteDirectories
    ReadOnlyDirectories InaccessibleDirectories ReadWritePaths ReadOnlyPaths InaccessiblePaths
    ExecPaths NoExecPaths PrivateTmp PrivateDevices ProtectKernelTunables ProtectKernelModules
    ProtectKernelLogs ProtectClock ProtectControlGroups LogNamespace PrivateNetwork PrivateUsers
    PrivateMounts PrivateIPC ProtectSystem ProtectHome MountAPIVFS PAMName IgnoreSIGPIPE
    SELinuxContext AppArmorProfile SmackProcessLabel ProtectHostname AllowedCPUs StartupAllowedCPUs
    AllowedMemoryNodes StartupAllowedMemoryNodes CPUWeight StartupCPUWeight CPUShares
    StartupCPUShares CPUQuota CPUQuotaPeriodSec MemoryMin DefaultMemoryMin DefaultMemoryLow MemoryLow
    MemoryHigh MemoryMax MemorySwapMax MemoryLimit DeviceAllow DevicePolicy IOWeight StartupIOWeight
    IODeviceWeight IOReadBandwidthMax IOWriteBandwidthMax IOReadIOPSMax IOWriteIOPSMax
    IODeviceLatencyTargetSec BlockIOWeight StartupBlockIOWeight BlockIODeviceWeight
    BlockIOReadBandwidth BlockIOWriteBandwidth DisableControllers IPAddressAllow IPAddressDeny
    IPIngressFilterPath IPEgressFilterPath ManagedOOMSwap ManagedOOMMemoryPressure
    ManagedOOMMemoryPressureLimit ManagedOOMPreference BPFProgram SocketBindAllow SocketBindDeny
    RestrictNetworkInterfaces
    KeepAlive KeepAliveTimeSec KeepAliveIntervalSec KeepAliveProbes NoDelay Priority DeferAcceptSec
    ReceiveBuffer SendBuffer IPTOS IPTTL Mark SmackLabel SmackLabelIPIn SmackLabelIPOut
    SELinuxContextFromNet PipeSize FlushPending Transparent Broadcast PassCredentials PassSecurity
    PassPacketInfo Timestamping TCPCongestion TriggerLimitIntervalSec TriggerLimitBurst Writable
    MaxConnectionsPerSource MessageQueueMaxMessages MessageQueueMessageSize`),
);

/**
 * Options that reboot or shut down the machine. Process nodes ignore them, with a warning unless
 * the value is `none`.
 */
export const powerActionOptions: ReadonlySet<string> = new Set(
  splitNames('StartLimitAction FailureAction SuccessAction JobTimeoutAction'),
);

/**
 * Options that make the supervisor reject a unit. Ignoring them would change which files the
 * program sees, or when it starts.
 */
export const unsupportedOptions: ReadonlySet<string> = new Set(
  splitNames(`
    RootDirectory RootImage RootImageOptions RootHash RootHashSignature RootVerity
    ExtensionDirectories ExtensionImages MountImages BindPaths BindReadOnlyPaths TemporaryFileSystem
    NetworkNamespacePath IPCNamespacePath StandardInputText StandardInputData SetCredential
    SetCredentialEncrypted LoadCredential LoadCredentialEncrypted USBFunctionDescriptors
    USBFunctionStrings Personality ExecSearchPath
    Upholds Sockets ExitType Symlinks OnClockChange OnTimezoneChange`),
);

/** The sections of the unit types that process nodes do not support. */
export const unsupportedSections: Readonly<Record<string, ReadonlySet<string>>> = {
  Mount: new Set(
    splitNames(`What Where Type Options SloppyOptions LazyUnmount ReadWriteOnly ForceUnmount DirectoryMode
      TimeoutSec`),
  ),
  Automount: new Set(splitNames('Where ExtraOptions DirectoryMode TimeoutIdleSec')),
  Swap: new Set(splitNames('What Priority Options TimeoutSec')),
  Slice: new Set(),
  Scope: new Set(splitNames('RuntimeMaxSec TimeoutStopSec')),
};

/** Options that CoreOS's systemd had, but later versions removed. */
export const removedOptions: ReadonlySet<string> = new Set(
  splitNames('Capabilities NetClass TCPWrapName BusPolicy SysVStartPriority FsckPassNo'),
);

/**
 * Options that are valid only in [Service]. The remaining service options are also valid in other
 * sections that run programs, such as [Socket] and [Mount].
 */
export const serviceOnlyOptions: ReadonlySet<string> = new Set(
  splitNames(`
    Type ExecCondition ExecStart ExecReload Restart RestartSec SuccessExitStatus
    RestartPreventExitStatus RestartForceExitStatus RemainAfterExit TimeoutStartSec PIDFile GuessMainPID
    NotifyAccess WatchdogSec WatchdogSignal PermissionsStartOnly`),
);

/** The values that are accepted for otherwise unsupported options, because they match the default behavior. */
export const defaultEquivalentValues: ReadonlyMap<string, RegExp> = new Map([
  ['ExitType', /^main$/],
  ['OnClockChange', /^(no|n|false|f|off|0)$/i],
  ['OnTimezoneChange', /^(no|n|false|f|off|0)$/i],
]);
