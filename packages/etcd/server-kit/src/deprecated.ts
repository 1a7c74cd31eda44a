// Names that earlier releases of `@corral/server-kit` exported.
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
  /** @deprecated Use `ProgramSpec`. */
  type ProgramSpec as Program,
} from './program.js';
export {
  /** @deprecated Use `initServerProcess`. */
  initServerProcess as beginProcess,
} from './server-main.js';
export {
  /** @deprecated Use `createFlagReader`. */
  createFlagReader as settingsIn,
  /** @deprecated Use `readListenConfig`. */
  readListenConfig as readListening,
  /** @deprecated Use `readLogConfig`. */
  readLogConfig as readLogging,
  /** @deprecated Use `FlagReader`. */
  type FlagReader as Settings,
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
