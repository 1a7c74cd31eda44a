// Fakes for tests.
export { ask } from './ask.js';
export type { Answer } from './ask.js';
export { browserOptions, hasBrowserFor } from './browser.js';
export { freePort, freePorts, ownNumber, refusingUrl } from './free-port.js';
export { ManualClock } from './manual-clock.js';
export { ginkgoHere, newerGoFor } from './newer-go.js';
export type { Ginkgo } from './newer-go.js';
export { tellNotTested } from './not-tested.js';
export { newestEtcd, realEtcds } from './real-etcds.js';
export type { RealEtcd } from './real-etcds.js';
export { RecordingLog } from './recording-log.js';
export type { LogLine } from './recording-log.js';
export { makeAuthority, opensslFound } from './certificates.js';
export type { Authority, Pair, Wanted } from './certificates.js';
export { startDns } from './dns-server.js';
export type { DnsRecords } from './dns-server.js';
