// Exports for Corral's other packages. They may change in any release.
export { UsageError } from './errors/usage-error.js';
export { advise, attachSuggestions } from './errors/suggestions.js';
export type { BootCommand, RejectedOption, Suggestion } from './errors/suggestions.js';
export { notObserved, observed } from './errors/observation.js';
export type { MissingObservation, Observation } from './errors/observation.js';
export { KeyedSerialQueue, SerialQueue } from './work/serial-queue.js';
export { WaitInterruptedError, processWaits } from './work/wait-tracker.js';
export type { Stall, Wait } from './work/wait-tracker.js';
export { runAfterIo } from './seams/clock.js';
export { normalizeSpawnError } from './machine/spawn-error.js';
export { withUserPath } from './machine/user-path.js';
export { excerptLine, shortenMessage } from './text/excerpts.js';
export { formatSeconds, truncateAtWord } from './text/format.js';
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
export { mayBeListening } from './sockets/unix-sockets.js';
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
export { isAddressInUse, isAddressMissing, retryWhileAddressInUse } from './net/listener.js';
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
export { closeOnChangeHeader } from './net/member-probe.js';
export { fetchDirectly } from './net/direct-fetch.js';
export type { DirectFetchOptions } from './net/direct-fetch.js';
export { connectTls, createHttpsAgent } from './net/tls-connect.js';
export { errorFields, stackSuffix } from './errors/stacks.js';
export {
  findPackageDir,
  findPackages,
  findPackagesWithDependencies,
} from './programs/workspace-packages.js';
export { choose } from './seams/prng.js';
export { ensurePrivateDirectory } from './system/private-directory.js';
