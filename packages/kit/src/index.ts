// The exports for Corral's other packages.

// errors
export {
  CodedError,
  parseArgsErrorMessage,
  errorMessage,
  systemErrorCode,
} from './errors/errors.js';
export type { CodedErrorOptions } from './errors/errors.js';
export { ClusterError, exitCodes, hasErrorCode } from './errors/cluster-error.js';
export type { ClusterErrorCode } from './errors/cluster-error.js';
export { uncheckedRemedy, joinRemedies } from './errors/remedies.js';
export type { CommandTemplate, Hint, Remedy } from './errors/remedies.js';
export { tryOrUndefined } from './errors/try-or-undefined.js';
// collections
// text
export { TextEncodingError, decodeText } from './text/decode-text.js';
export {
  escapeControls,
  escapeRegExp,
  formatHelpColumns,
  formatSeconds,
  pluralize,
  quoteUnitFileWord,
  shellQuote,
  truncateAtWord,
  withoutPassword,
} from './text/format.js';
export {
  hasRawBytes,
  percentEncodeRawText,
  decodeRawText,
  encodeRawText,
} from './text/raw-text.js';
export { formatLogLine } from './text/log-line.js';
export { LineSplitter } from './text/line-splitter.js';
export type { SplitLine } from './text/line-splitter.js';
export { nearestName, editDistance } from './text/nearest-name.js';
export { toMilliseconds, parseDuration } from './text/duration.js';
export type { Duration } from './text/duration.js';
// time, randomness and logging, which tests replace with fakes
export {
  everyUsingTimer,
  runAfterIo,
  setPauseAwareTimer,
  sleepUsingTimer,
  systemClock,
  uptimeMs,
} from './seams/clock.js';
export type { Clock, Timer } from './seams/clock.js';
export { choose, randomPrng, seededPrng } from './seams/prng.js';
export type { Prng } from './seams/prng.js';
export { fileLogWriter, streamLogWriter } from './seams/log-output.js';
export { jsonLogger, pathForLog, silentLogger } from './seams/log.js';
export type { LogFields, LogLevel, Logger } from './seams/log.js';
// retries and long-running work
export { PollTimeoutError, backoff, poll } from './work/retry.js';
export { PeriodicTask } from './work/periodic-task.js';
export type { Step } from './work/step.js';
// files
export { extendCrc32c } from './files/crc32c.js';
export { openInput } from './files/interruptible.js';
export {
  TooLargeError,
  collectLimited,
  describeLimit,
  readLimited,
  readLimitedSync,
} from './files/read-limited.js';
export { listDirOrEmpty } from './files/list-dir.js';
export { replaceFile } from './files/replace-file.js';
// the host machine, its programs and the current process
export { checkSearchPathEntry, prependToSearchPath } from './machine/search-path.js';
export {
  defaultInterface,
  homeDirectory,
  localMachineId,
  currentUserId,
} from './machine/identity.js';
export {
  etcdShimDirectory,
  waitForExitCode,
  findTool,
  isExecutable,
  isExecutableFile,
  readFileStart,
  systemBinDirs,
} from './machine/programs.js';
export { startProcess } from './machine/start-process.js';
export {
  describeProcess,
  identifyProcess,
  isAlive,
  isRunning,
  listProcessAncestry,
  listProcessesSince,
  listProcessesWithVariable,
  listPipelineFiles,
  readProcessArgs,
  signalProcesses,
} from './processes/process-table.js';
export type {
  ConnectionSnapshot,
  ProcessEntry,
  ProcessIdentity,
  TcpSocket,
} from './system/operating-system.js';
export { hasProcFs, listPids, readProcFile, readProcStat } from './system/procfs.js';
export type { ProcStat } from './system/procfs.js';
export { isBuildDaemon } from './processes/shared-daemons.js';
export { isWildcardHost, normalizeHost } from './system/addresses.js';
export type { SocketAddress } from './system/addresses.js';
export {
  findTcpSocketOwner,
  listSocketIds,
  listTcpSockets,
  mapSocketOwners,
  readEphemeralPorts,
  snapshotConnections,
} from './sockets/socket-table.js';
export { daemonLock, mayBeListening, shortenSocketPath } from './sockets/unix-sockets.js';
export { createPrivateSocketPath, ensurePrivateDirectory } from './system/private-directory.js';
export { isOpenElsewhere } from './system/lsof.js';
export { canonicalPath } from './system/canonical-path.js';
export { RunProcesses, terminationGraceMs } from './processes/run-processes.js';
export { readRawEnv, readRawArgs, toSpawnableArgs } from './machine/raw-args.js';
export { isSetByCorral, withMarkerVariables } from './machine/etcdctl-variables.js';
export { ownerPipeVariable, connectToOwner } from './machine/held-pipe.js';
export { spawnGuarded } from './machine/spawn-guarded.js';
export {
  Counter,
  DurationHistogram,
  fileDescriptorsMax,
  exponentialBuckets,
  collectProcessMetrics,
  renderMetricFamily,
} from './machine/metrics.js';
// listening and dialing
export { waitForDrain } from './net/wait-for-drain.js';
export {
  externalClientOctet,
  createDialMap,
  dialPortsVariable,
  dialVariable,
  formatDialPorts,
  parseDialPorts,
  parseNodeAddress,
  resolveLocalHost,
} from './net/dial.js';
export type { DialMap, DialOptions } from './net/dial.js';
export {
  bracketHost,
  listenBacklog,
  clientNetworkKey,
  noSchemaController,
  serverIdentityOptions,
  unbracketHost,
} from './net/hosts.js';
export { findWildcardConflict } from './net/wildcard-conflict.js';
export { blockPortsMax, reservePortBlock } from './net/port-block.js';
export {
  Listener,
  isAddressInUse,
  isAddressMissing,
  localhostAddresses,
  retryWhileAddressInUse,
} from './net/listener.js';
export type { ListenAddress } from './net/listener.js';
export { resetConnection } from './net/reset.js';
export { checkHostAndOrigin } from './net/origin-check.js';
export { ConnectionTracker, reservedDescriptors } from './net/connection-tracker.js';
export {
  closeOnChangeHeader,
  memberProbePath,
  parseMemberProbe,
  raftEventsPath,
} from './net/member-probe.js';
export type { MemberProbe } from './net/member-probe.js';
export { createMemoryConnection } from './net/memory-connection.js';
export { ProtocolDetector } from './net/protocol-detector.js';
export type { Http2Handler } from './net/protocol-detector.js';
export { isWebSocketRequest, hijackConnection } from './net/hijack-connection.js';
export { acceptRawRequestLines } from './net/raw-request-lines.js';
export { FastPathParser, passToNodeServer, interceptConnections } from './net/fast-path.js';
export type { FastPathRequest } from './net/fast-path.js';
// RPC between Corral's programs
export { CallError, UnprovenError, callLengthMax, sendCall, serveCalls } from './net/calls.js';
export type {
  ResponseLine,
  Call,
  CallContext,
  CallCodec,
  CallHandler,
  CallServer,
} from './net/calls.js';
// certificates
export { issueCertificates } from './tls/issue-certificates.js';
export type { Certificate } from './tls/issue-certificates.js';
export { trustedCertificates } from './tls/trust.js';
export { certificateBlocks, legacyCipherOptions, checkKeyPair, readPemFile } from './tls/pem.js';
export { readClientTls, readLazyClientTls } from './tls/client-tls.js';
export type { ClientTls, LazyClientTls } from './tls/client-tls.js';
export { TlsFiles, TlsFilesError, tlsReloadMs } from './tls/tls-files.js';
export type { TlsFileNames, TlsProtocolOptions } from './tls/tls-files.js';
// flags and value formats that are compatible with Go programs
export { goFlagsMessage, parseGoBoolean, parseGoFlags } from './go/flags.js';
export {
  formatGoDuration,
  stringifyGoJson,
  parseGoDuration,
  parseGoInteger,
  parseGoUnsigned,
} from './go/values.js';
// the programs that Corral ships
export {
  componentImages,
  componentNames,
  builtinPrograms,
  programNamesIn,
} from './programs/builtin-programs.js';
export type { BuiltinProgram, ReloadStrategy } from './programs/builtin-programs.js';
export {
  findPackages,
  findPackagesWithDependencies,
  packageNames,
} from './programs/workspace-packages.js';
export { UsageError } from './errors/usage-error.js';
export { advise, attachSuggestions } from './errors/suggestions.js';
export type { BootCommand, RejectedOption, Suggestion } from './errors/suggestions.js';
export { notObserved, observed } from './errors/observation.js';
export type { MissingObservation, Observation } from './errors/observation.js';
export { KeyedSerialQueue, SerialQueue } from './work/serial-queue.js';
export { WaitInterruptedError, processWaits } from './work/wait-tracker.js';
export type { Stall, Wait } from './work/wait-tracker.js';
export { normalizeSpawnError } from './machine/spawn-error.js';
export { withUserPath } from './machine/user-path.js';
export { excerptLine, shortenMessage } from './text/excerpts.js';
export { isSecretName } from './secrets/names.js';
export { Redactor, redactedText } from './secrets/redactor.js';
export { readChoice, readInteger, readPorts } from './text/option-values.js';
export { checkRemovable, listMountsWithin, removeTree } from './files/remove-tree.js';
export { claimDir } from './files/claim-dir.js';
export type { DirClaim } from './files/claim-dir.js';
export { makeDirs } from './files/make-dirs.js';
export { parseMountTable, readMountTable } from './files/mount-table.js';
export type { MountEntry } from './files/mount-table.js';
export { RotatedLog, formatDropNotice, rotateLog, toLogFiles } from './files/rotated-log.js';
export {
  estimateLineTimes,
  findWriteTime,
  readWriteTimes,
  recordUnknownWriteTime,
  recordWriteTime,
  sliceWriteTimes,
} from './files/log-times.js';
export type { WriteTime } from './files/log-times.js';
export {
  hasFreeDescriptors,
  isOutOfDescriptors,
  requireSpawned,
  tryUnlessExhausted,
} from './machine/descriptors.js';
export {
  EtcdProblemTracker,
  etcdProblemPrefix,
  isProblemStatus,
  sharedNetworkReason,
  startEtcdProbe,
} from './machine/service-status.js';
export type { ProblemListener } from './machine/service-status.js';
export {
  createNodeDialMap,
  findOutsideAddresses,
  keepOutsideEtcdOption,
  readLocalEtcd,
  redirectEndpoints,
  replaceOutsideUrls,
  toHostEntry,
  toLocalEtcdVariables,
} from './net/local-etcd.js';
export type { LocalEtcd, Redirection } from './net/local-etcd.js';
export { fetchDirectly } from './net/direct-fetch.js';
export type { DirectFetchOptions } from './net/direct-fetch.js';
export { createHttpsAgent } from './net/https-agent.js';
export { errorFields, stackSuffix } from './errors/stacks.js';
