// The public API of server-kit. The discovery and DNS clients have their own entry points, so that
// they can be loaded lazily.
export { readBody } from './body.js';
export { BootstrapError } from './bootstrap-error.js';
export { Refused, configFileOf, saidOf, verifying } from './collect.js';
export type { Collected, ConfigFile, Environment, Given } from './collect.js';
export type { ServerContext } from './context.js';
export { discoveryOptions, discoveryStateFile, initialClusterOf, namesOf } from './find-cluster.js';
export type { BootstrapConfig } from './find-cluster.js';
export type { LogPackage } from './log-levels.js';
export { variableOf } from './program.js';
export type { Flag, FlagKind, Program } from './program.js';
export { readFlags } from './read-flags.js';
export type { FlagsResult } from './read-flags.js';
export { beginProcess, configOrExit } from './server-main.js';
export {
  checkBootstrapFlags,
  readDataDir,
  readInitialCluster,
  readListening,
  readLogging,
  settingsIn,
} from './settings.js';
export type { ListenConfig, Settings } from './settings.js';
export { openClientTls, openPeerTls, ownCertificate } from './tls.js';
export { listenAddress, parseInitialCluster, parseUrl, parseUrls, urlOf } from './urls.js';
export type { ListenAddress, PlainUrl } from './urls.js';
