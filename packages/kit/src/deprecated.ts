// Names that earlier releases of `@corral/kit` exported.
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
  /** @deprecated Use `setPauseAwareTimer`. */
  setPauseAwareTimer as setAwakeTimer,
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
  /** @deprecated Use `ownerPipeVariable`. */
  ownerPipeVariable as heldPipeVariable,
  /** @deprecated Use `ReadinessReporter`. */
  type ReadinessReporter as Readiness,
} from './machine/held-pipe.js';
export {
  /** @deprecated Use `DurationHistogram`. */
  DurationHistogram as Durations,
  /** @deprecated Use `exponentialBuckets`. */
  exponentialBuckets as doublingBounds,
  /** @deprecated Use `collectProcessMetrics`. */
  collectProcessMetrics as processFigures,
  /** @deprecated Use `fileDescriptorsMax`. */
  fileDescriptorsMax as descriptorsMax,
  /** @deprecated Use `renderMetricFamily`. */
  renderMetricFamily as renderFamily,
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
  /** @deprecated Use `hasSha1Signature`. */
  hasSha1Signature as isWeaklySigned,
} from './tls/pem.js';
export {
  /** @deprecated Use `formatGoDuration`. */
  formatGoDuration as goDuration,
  /** @deprecated Use `stringifyGoJson`. */
  stringifyGoJson as goJson,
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
  /** @deprecated Use `reservePortBlock`. */
  reservePortBlock as claimPortBlock,
} from './net/port-block.js';
export {
  /** @deprecated Use `createMemoryConnection`. */
  createMemoryConnection as memoryConnection,
} from './net/memory-connection.js';
export type {
  /** @deprecated Use `TlsProtocolOptions`. */
  TlsProtocolOptions as TlsProtocol,
} from './tls/tls-files.js';
