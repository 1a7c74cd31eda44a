// The exports of server-kit. The discovery and DNS clients have their own entry points, so that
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
export type { ListenAddress } from './urls.js';
