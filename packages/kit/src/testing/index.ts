// Fakes for tests.
export { rawFetch } from './raw-fetch.js';
export type { RawResponse } from './raw-fetch.js';
export { browserOptions, hasBrowserFor } from './browser.js';
export { freePort, freePorts, uniqueProcessNumber, connectionRefusedUrl } from './free-port.js';
export { ManualClock } from './manual-clock.js';
export { findGinkgo, findNewerGo } from './newer-go.js';
export { reportNotTested } from './not-tested.js';
export { findNewestEtcd, findRealEtcds } from './real-etcds.js';
export { RecordingLog } from './recording-log.js';
export { createTestAuthority } from './certificates.js';
export type { TestAuthority, CertFiles, IssueOptions } from './certificates.js';
export { startDns } from './dns-server.js';
export { allowsUserNamespaces } from './user-namespaces.js';
