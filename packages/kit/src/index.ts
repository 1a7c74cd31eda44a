// The public API of the kit package.

// errors
export { CodedError, argumentsMessage, errorMessage, systemErrorCode } from './errors/errors.js';
export type { CodedErrorOptions } from './errors/errors.js';
export { ClusterError, exitCodes, isCode } from './errors/cluster-error.js';
export type { ClusterErrorCode } from './errors/cluster-error.js';
export { asGiven, joined } from './errors/remedies.js';
export type { Advice, Hint, NameFlag, Remedy } from './errors/remedies.js';
// text
export { TextEncodingError, decodeText } from './text/decode-text.js';
export {
  counted,
  escapeControls,
  helpColumns,
  quotedWord,
  shellWord,
  withoutPassword,
} from './text/words.js';
export { hasRawBytes, percentEncoded, rawText, rawTextBytes } from './text/raw-text.js';
export { readableLine } from './text/log-line.js';
export { LineSplitter } from './text/line-splitter.js';
export type { SplitLine } from './text/line-splitter.js';
export { nearestName, typingMistakes } from './text/nearest-name.js';
export { milliseconds, parseDuration } from './text/duration.js';
export type { Duration } from './text/duration.js';
// seams: time, randomness and logging, which tests replace
export { everyWith, setAwakeTimer, sleepWith, systemClock, uptimeMs } from './seams/clock.js';
export type { Clock, Timer } from './seams/clock.js';
export { randomPrng, seededPrng } from './seams/prng.js';
export type { Prng } from './seams/prng.js';
export { jsonLogger, pathForLog, silentLogger } from './seams/log.js';
export type { LogFields, LogLevel, Logger } from './seams/log.js';
// retries and long-running work
export { PollTimeoutError, backoff, poll } from './work/retry.js';
export { Rounds } from './work/rounds.js';
export type { Step } from './work/step.js';
// files
export { extendCrc32c } from './files/crc32c.js';
export {
  TooLargeError,
  collectLimited,
  describeLimit,
  readLimited,
  readLimitedSync,
} from './files/limited.js';
export { replaceFile } from './files/replace-file.js';
// the host machine, its programs and the current process
export { defaultInterface, ownHome, ownMachineId, ownUserId } from './machine/identity.js';
export {
  etcdShimDirectory,
  exitCodeOf,
  findTool,
  isAlive,
  showsProcesses,
  systemFolders,
} from './machine/programs.js';
export { ownVariables, ownWords, startableWords } from './machine/raw-words.js';
export { isMarked, withMarks } from './machine/etcdctl-variables.js';
export { HeldPipeError, heldPipeVariable, joinOwner } from './machine/held-pipe.js';
export type { Readiness } from './machine/held-pipe.js';
export {
  Counter,
  Durations,
  descriptorsMax,
  doublingBounds,
  processFigures,
  renderFamily,
} from './machine/metrics.js';
export type { Labels } from './machine/metrics.js';
// listening and dialing
export { drained } from './net/drained.js';
export { clientNumber, dialMapFrom, dialVariable, homeFrom, hostHere } from './net/dial.js';
export type { DialMap, Dialling } from './net/dial.js';
export {
  bracketed,
  listenBacklog,
  networkOf,
  schemaless,
  serverIdentity,
  unbracketed,
} from './net/hosts.js';
export { blockPortsMax, claimPortBlock } from './net/port-block.js';
export { Listener, localhostAt } from './net/listener.js';
export type { ListenAddress } from './net/listener.js';
export { resetConnection } from './net/reset.js';
export { refusalOfVisit } from './net/visitors.js';
export type { Visit } from './net/visitors.js';
export { Connections, ownDescriptors } from './net/connections.js';
export { memberProbePath, parseMemberProbe } from './net/member-probe.js';
export type { MemberProbe } from './net/member-probe.js';
export { memoryConnection } from './net/memory-connection.js';
export { Protocols } from './net/protocols.js';
export type { TakeHttp2 } from './net/protocols.js';
export { asksForWebSocket, takeConnection } from './net/take-connection.js';
export { takeRawLines } from './net/raw-lines.js';
export { WholeRequests, giveToNode, inFrontOfNode } from './net/whole-requests.js';
export type { WholeRequest } from './net/whole-requests.js';
// RPC between Corral's programs
export {
  CallError,
  CallParams,
  /** The former name of `CallParams`. */
  CallParams as Words,
  UnprovenError,
  callMax,
  sendCall,
  serveCalls,
} from './net/calls.js';
export type {
  AnswerLine,
  Call,
  CallContext,
  CallForm,
  CallHandler,
  CallServer,
} from './net/calls.js';
// certificates
export { issueCertificates } from './tls/issue-certificates.js';
export type { Certificate } from './tls/issue-certificates.js';
export { trustedCertificates } from './tls/trust.js';
export {
  certificateBlocks,
  isWeaklySigned,
  leniency,
  pairProblem,
  readPemFile,
} from './tls/pem.js';
export { readClientTls } from './tls/client-tls.js';
export type { ClientTls } from './tls/client-tls.js';
export { TlsFiles, TlsFilesError, tlsReloadMs } from './tls/tls-files.js';
export type { TlsFileNames, TlsProtocol, TlsFilesOptions } from './tls/tls-files.js';
// flags and value formats that are compatible with Go programs
export { goFlagsMessage, parseGoBoolean, parseGoFlags } from './go/flags.js';
export type { GoFlags, GoFlagsProblem } from './go/flags.js';
export {
  goDuration,
  goJson,
  parseGoDuration,
  parseGoInteger,
  parseGoUnsigned,
} from './go/values.js';
// the programs that Corral ships
export { componentImages, componentNames, ownPrograms, programsAt } from './bundle/own-programs.js';
export type { OwnProgram, Renewal } from './bundle/own-programs.js';
export { packageNames } from './bundle/package-names.js';
