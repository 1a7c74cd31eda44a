// The public API of server-kit. The discovery and DNS clients have their own entry points, so that
// they can be loaded lazily.
export { readBody } from './body.js';
export { BootstrapError } from './bootstrap-error.js';
export { Refused, findConfigFile, peekFlag, flagVerificationError } from './collect-flags.js';
export type { CollectedFlags, ConfigFile, Environment, FlagValue } from './collect-flags.js';
export type { ServerContext } from './context.js';
export {
  discoveryOptions,
  discoveryStateFile,
  lookUpInitialCluster,
  getDnsResolver,
} from './find-cluster.js';
export type { BootstrapConfig } from './find-cluster.js';
export type { LogPackage } from './log-levels.js';
export { flagToEnvVar } from './program.js';
export type { Flag, FlagKind, ProgramSpec } from './program.js';
export { readFlags } from './read-flags.js';
export type { FlagsResult } from './read-flags.js';
export { initServerProcess, configOrExit } from './server-main.js';
export {
  checkBootstrapFlags,
  readDataDir,
  readInitialCluster,
  readListenConfig,
  readLogConfig,
  createFlagReader,
} from './settings.js';
export type { ListenConfig, FlagReader } from './settings.js';
export { openClientTls, openPeerTls, ensureAutoTlsCertificate } from './tls.js';
export {
  parseListenAddress,
  parseInitialCluster,
  parseUrl,
  parseUrls,
  formatListenUrl,
} from './urls.js';
export type { ListenAddress, BaseUrl } from './urls.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `findConfigFile`. */
  findConfigFile as configFileOf,
  /** @deprecated Use `peekFlag`. */
  peekFlag as saidOf,
  /** @deprecated Use `flagVerificationError`. */
  flagVerificationError as verifying,
  /** @deprecated Use `CollectedFlags`. */
  type CollectedFlags as Collected,
  /** @deprecated Use `FlagValue`. */
  type FlagValue as Given,
} from './collect-flags.js';
export {
  /** @deprecated Use `lookUpInitialCluster`. */
  lookUpInitialCluster as initialClusterOf,
  /** @deprecated Use `getDnsResolver`. */
  getDnsResolver as namesOf,
} from './find-cluster.js';
export {
  /** @deprecated Use `flagToEnvVar`. */
  flagToEnvVar as variableOf,
} from './program.js';
export {
  /** @deprecated Use `initServerProcess`. */
  initServerProcess as beginProcess,
} from './server-main.js';
export {
  /** @deprecated Use `createFlagReader`. */
  createFlagReader as settingsIn,
} from './settings.js';
export {
  /** @deprecated Use `ensureAutoTlsCertificate`. */
  ensureAutoTlsCertificate as ownCertificate,
} from './tls.js';
export {
  /** @deprecated Use `parseListenAddress`. */
  parseListenAddress as listenAddress,
  /** @deprecated Use `formatListenUrl`. */
  formatListenUrl as urlOf,
  /** @deprecated Use `BaseUrl`. */
  type BaseUrl as PlainUrl,
} from './urls.js';
export type {
  /** @deprecated Use `ProgramSpec`. */
  ProgramSpec as Program,
} from './program.js';
export {
  /** @deprecated Use `readListenConfig`. */
  readListenConfig as readListening,
  /** @deprecated Use `readLogConfig`. */
  readLogConfig as readLogging,
  /** @deprecated Use `FlagReader`. */
  type FlagReader as Settings,
} from './settings.js';
