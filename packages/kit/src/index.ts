// The public API of the kit package.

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
export type { CommandTemplate, Hint, NameFlag, Remedy } from './errors/remedies.js';
export { tryOrUndefined } from './errors/try-or-undefined.js';
// text
export { TextEncodingError, decodeText } from './text/decode-text.js';
export {
  pluralize,
  escapeControls,
  formatHelpColumns,
  quoteUnitFileWord,
  shellQuote,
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
  setPauseAwareTimer,
  sleepUsingTimer,
  systemClock,
  uptimeMs,
} from './seams/clock.js';
export type { Clock, Timer } from './seams/clock.js';
export { randomPrng, seededPrng } from './seams/prng.js';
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
export { checkRemovable, listMountsWithin, removeTree } from './files/remove-tree.js';
export { parseMountTable, readMountTable } from './files/mount-table.js';
export type { MountEntry } from './files/mount-table.js';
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
  systemBinDirs,
} from './machine/programs.js';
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
  DaemonLock,
  ProcessEntry,
  ProcessIdentity,
  ProcessSummary,
  SocketPath,
  TcpSocket,
  TcpSocketFilter,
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
export type { ConnectionSnapshot } from './system/operating-system.js';
export { daemonLock, mayBeListening, shortenSocketPath } from './sockets/unix-sockets.js';
export { createPrivateSocketPath } from './system/private-directory.js';
export { isOpenElsewhere } from './system/lsof.js';
export { canonicalPath } from './system/canonical-path.js';
export { RunProcesses, terminationGraceMs } from './processes/run-processes.js';
export { readRawEnv, readRawArgs, toSpawnableArgs } from './machine/raw-args.js';
export { isSetByCorral, withMarkerVariables } from './machine/etcdctl-variables.js';
export { HeldPipeError, ownerPipeVariable, connectToOwner } from './machine/held-pipe.js';
export {
  hasFreeDescriptors,
  isOutOfDescriptors,
  requireSpawned,
  tryUnlessExhausted,
} from './machine/descriptors.js';
export { spawnGuarded } from './machine/spawn-guarded.js';
export type { ReadinessReporter } from './machine/held-pipe.js';
export {
  EtcdProblemTracker,
  etcdProblemPrefix,
  isProblemStatus,
  sharedNetworkReason,
  startEtcdProbe,
} from './machine/service-status.js';
export type { ProblemListener } from './machine/service-status.js';
export {
  Counter,
  DurationHistogram,
  fileDescriptorsMax,
  exponentialBuckets,
  collectProcessMetrics,
  renderMetricFamily,
} from './machine/metrics.js';
export type { Labels } from './machine/metrics.js';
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
export {
  bracketHost,
  listenBacklog,
  clientNetworkKey,
  noSchemaController,
  serverIdentityOptions,
  unbracketHost,
} from './net/hosts.js';
export { connectTls, createHttpsAgent } from './net/tls-connect.js';
export { findWildcardConflict } from './net/wildcard-conflict.js';
export { blockPortsMax, reservePortBlock } from './net/port-block.js';
export { Listener, localhostAddresses } from './net/listener.js';
export type { ListenAddress } from './net/listener.js';
export { resetConnection } from './net/reset.js';
export { checkHostAndOrigin } from './net/origin-check.js';
export type { OriginHeaders } from './net/origin-check.js';
export { ConnectionTracker, reservedDescriptors } from './net/connection-tracker.js';
export { memberProbePath, parseMemberProbe } from './net/member-probe.js';
export type { MemberProbe } from './net/member-probe.js';
export { createMemoryConnection } from './net/memory-connection.js';
export { ProtocolDetector } from './net/protocol-detector.js';
export type { Http2Handler } from './net/protocol-detector.js';
export { isWebSocketRequest, hijackConnection } from './net/hijack-connection.js';
export { acceptRawRequestLines } from './net/raw-request-lines.js';
export { FastPathParser, passToNodeServer, interceptConnections } from './net/fast-path.js';
export type { FastPathRequest } from './net/fast-path.js';
// RPC between Corral's programs
export {
  CallError,
  CallParams,
  UnprovenError,
  callLengthMax,
  sendCall,
  serveCalls,
} from './net/calls.js';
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
export {
  certificateBlocks,
  hasSha1Signature,
  legacyCipherOptions,
  checkKeyPair,
  readPemFile,
} from './tls/pem.js';
export { readClientTls, readLazyClientTls } from './tls/client-tls.js';
export type { ClientTls, LazyClientTls } from './tls/client-tls.js';
export { TlsFiles, TlsFilesError, tlsReloadMs } from './tls/tls-files.js';
export type { TlsFileNames, TlsProtocolOptions, TlsFilesOptions } from './tls/tls-files.js';
// flags and value formats that are compatible with Go programs
export { goFlagsMessage, parseGoBoolean, parseGoFlags } from './go/flags.js';
export type { GoFlags, GoFlagsProblem } from './go/flags.js';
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
export { packageNames } from './programs/package-names.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `parseArgsErrorMessage`. */
  parseArgsErrorMessage as argumentsMessage,
} from './errors/errors.js';
export {
  /** @deprecated Use `hasErrorCode`. */
  hasErrorCode as isCode,
} from './errors/cluster-error.js';
export {
  /** @deprecated Use `uncheckedRemedy`. */
  uncheckedRemedy as asGiven,
  /** @deprecated Use `joinRemedies`. */
  joinRemedies as joined,
  /** @deprecated Use `CommandTemplate`. */
  type CommandTemplate as Advice,
} from './errors/remedies.js';
export {
  /** @deprecated Use `pluralize`. */
  pluralize as counted,
  /** @deprecated Use `formatHelpColumns`. */
  formatHelpColumns as helpColumns,
  /** @deprecated Use `quoteUnitFileWord`. */
  quoteUnitFileWord as quotedWord,
  /** @deprecated Use `shellQuote`. */
  shellQuote as shellWord,
} from './text/format.js';
export {
  /** @deprecated Use `percentEncodeRawText`. */
  percentEncodeRawText as percentEncoded,
  /** @deprecated Use `decodeRawText`. */
  decodeRawText as rawText,
  /** @deprecated Use `encodeRawText`. */
  encodeRawText as rawTextBytes,
} from './text/raw-text.js';
export {
  /** @deprecated Use `formatLogLine`. */
  formatLogLine as readableLine,
} from './text/log-line.js';
export {
  /** @deprecated Use `editDistance`. */
  editDistance as typingMistakes,
} from './text/nearest-name.js';
export {
  /** @deprecated Use `toMilliseconds`. */
  toMilliseconds as milliseconds,
} from './text/duration.js';
export {
  /** @deprecated Use `everyUsingTimer`. */
  everyUsingTimer as everyWith,
  /** @deprecated Use `sleepUsingTimer`. */
  sleepUsingTimer as sleepWith,
} from './seams/clock.js';
export {
  /** @deprecated Use `PeriodicTask`. */
  PeriodicTask as Rounds,
} from './work/periodic-task.js';
export {
  /** @deprecated Use `homeDirectory`. */
  homeDirectory as ownHome,
  /** @deprecated Use `localMachineId`. */
  localMachineId as ownMachineId,
  /** @deprecated Use `currentUserId`. */
  currentUserId as ownUserId,
} from './machine/identity.js';
export {
  /** @deprecated Use `waitForExitCode`. */
  waitForExitCode as exitCodeOf,
  /** @deprecated Use `systemBinDirs`. */
  systemBinDirs as systemFolders,
} from './machine/programs.js';
export {
  /** @deprecated Use `hasProcFs`. */
  hasProcFs as showsProcesses,
} from './system/procfs.js';
export {
  /** @deprecated Use `readRawEnv`. */
  readRawEnv as ownVariables,
  /** @deprecated Use `readRawArgs`. */
  readRawArgs as ownWords,
  /** @deprecated Use `toSpawnableArgs`. */
  toSpawnableArgs as startableWords,
} from './machine/raw-args.js';
export {
  /** @deprecated Use `isSetByCorral`. */
  isSetByCorral as isMarked,
  /** @deprecated Use `withMarkerVariables`. */
  withMarkerVariables as withMarks,
} from './machine/etcdctl-variables.js';
export {
  /** @deprecated Use `connectToOwner`. */
  connectToOwner as joinOwner,
} from './machine/held-pipe.js';
export {
  /** @deprecated Use `DurationHistogram`. */
  DurationHistogram as Durations,
  /** @deprecated Use `exponentialBuckets`. */
  exponentialBuckets as doublingBounds,
  /** @deprecated Use `collectProcessMetrics`. */
  collectProcessMetrics as processFigures,
} from './machine/metrics.js';
export {
  /** @deprecated Use `waitForDrain`. */
  waitForDrain as drained,
} from './net/wait-for-drain.js';
export {
  /** @deprecated Use `externalClientOctet`. */
  externalClientOctet as clientNumber,
  /** @deprecated Use `createDialMap`. */
  createDialMap as dialMapFrom,
  /** @deprecated Use `parseNodeAddress`. */
  parseNodeAddress as homeFrom,
  /** @deprecated Use `resolveLocalHost`. */
  resolveLocalHost as hostHere,
  /** @deprecated Use `DialOptions`. */
  type DialOptions as Dialling,
} from './net/dial.js';
export {
  /** @deprecated Use `bracketHost`. */
  bracketHost as bracketed,
  /** @deprecated Use `clientNetworkKey`. */
  clientNetworkKey as networkOf,
  /** @deprecated Use `noSchemaController`. */
  noSchemaController as schemaless,
  /** @deprecated Use `serverIdentityOptions`. */
  serverIdentityOptions as serverIdentity,
  /** @deprecated Use `unbracketHost`. */
  unbracketHost as unbracketed,
} from './net/hosts.js';
export {
  /** @deprecated Use `localhostAddresses`. */
  localhostAddresses as localhostAt,
} from './net/listener.js';
export {
  /** @deprecated Use `checkHostAndOrigin`. */
  checkHostAndOrigin as refusalOfVisit,
  /** @deprecated Use `OriginHeaders`. */
  type OriginHeaders as Visit,
} from './net/origin-check.js';
export {
  /** @deprecated Use `ConnectionTracker`. */
  ConnectionTracker as Connections,
  /** @deprecated Use `reservedDescriptors`. */
  reservedDescriptors as ownDescriptors,
} from './net/connection-tracker.js';
export {
  /** @deprecated Use `ProtocolDetector`. */
  ProtocolDetector as Protocols,
  /** @deprecated Use `Http2Handler`. */
  type Http2Handler as TakeHttp2,
} from './net/protocol-detector.js';
export {
  /** @deprecated Use `isWebSocketRequest`. */
  isWebSocketRequest as asksForWebSocket,
  /** @deprecated Use `hijackConnection`. */
  hijackConnection as takeConnection,
} from './net/hijack-connection.js';
export {
  /** @deprecated Use `acceptRawRequestLines`. */
  acceptRawRequestLines as takeRawLines,
} from './net/raw-request-lines.js';
export {
  /** @deprecated Use `FastPathParser`. */
  FastPathParser as WholeRequests,
  /** @deprecated Use `passToNodeServer`. */
  passToNodeServer as giveToNode,
  /** @deprecated Use `interceptConnections`. */
  interceptConnections as inFrontOfNode,
  /** @deprecated Use `FastPathRequest`. */
  type FastPathRequest as WholeRequest,
} from './net/fast-path.js';
export {
  /** @deprecated Use `CallParams`. */
  CallParams as Words,
  /** @deprecated Use `callLengthMax`. */
  callLengthMax as callMax,
  /** @deprecated Use `ResponseLine`. */
  type ResponseLine as AnswerLine,
  /** @deprecated Use `CallCodec`. */
  type CallCodec as CallForm,
} from './net/calls.js';
export {
  /** @deprecated Use `legacyCipherOptions`. */
  legacyCipherOptions as leniency,
  /** @deprecated Use `checkKeyPair`. */
  checkKeyPair as pairProblem,
} from './tls/pem.js';
export {
  /** @deprecated Use `formatGoDuration`. */
  formatGoDuration as goDuration,
} from './go/values.js';
export {
  /** @deprecated Use `builtinPrograms`. */
  builtinPrograms as ownPrograms,
  /** @deprecated Use `programNamesIn`. */
  programNamesIn as programsAt,
  /** @deprecated Use `BuiltinProgram`. */
  type BuiltinProgram as OwnProgram,
  /** @deprecated Use `ReloadStrategy`. */
  type ReloadStrategy as Renewal,
} from './programs/builtin-programs.js';
export {
  /** @deprecated Use `setPauseAwareTimer`. */
  setPauseAwareTimer as setAwakeTimer,
} from './seams/clock.js';
export {
  /** @deprecated Use `ownerPipeVariable`. */
  ownerPipeVariable as heldPipeVariable,
  /** @deprecated Use `ReadinessReporter`. */
  type ReadinessReporter as Readiness,
} from './machine/held-pipe.js';
export {
  /** @deprecated Use `fileDescriptorsMax`. */
  fileDescriptorsMax as descriptorsMax,
  /** @deprecated Use `renderMetricFamily`. */
  renderMetricFamily as renderFamily,
} from './machine/metrics.js';
export {
  /** @deprecated Use `reservePortBlock`. */
  reservePortBlock as claimPortBlock,
} from './net/port-block.js';
export {
  /** @deprecated Use `createMemoryConnection`. */
  createMemoryConnection as memoryConnection,
} from './net/memory-connection.js';
export {
  /** @deprecated Use `hasSha1Signature`. */
  hasSha1Signature as isWeaklySigned,
} from './tls/pem.js';
export type {
  /** @deprecated Use `TlsProtocolOptions`. */
  TlsProtocolOptions as TlsProtocol,
} from './tls/tls-files.js';
export {
  /** @deprecated Use `stringifyGoJson`. */
  stringifyGoJson as goJson,
} from './go/values.js';
