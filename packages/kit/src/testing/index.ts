// Fakes for tests.
import { findTool } from '../machine/programs.js';

export { rawFetch } from './raw-fetch.js';
export type { RawResponse } from './raw-fetch.js';
export { browserOptions, hasBrowserFor } from './browser.js';
export { freePort, freePorts, uniqueProcessNumber, connectionRefusedUrl } from './free-port.js';
export { ManualClock } from './manual-clock.js';
export { allowsUserNamespaces } from './user-namespaces.js';
export { findGinkgo, findNewerGo } from './newer-go.js';
export type { Ginkgo } from './newer-go.js';
export { reportNotTested } from './not-tested.js';
export { findNewestEtcd, findRealEtcds } from './real-etcds.js';
export type { RealEtcd } from './real-etcds.js';
export { RecordingLog } from './recording-log.js';
export type { LogLine } from './recording-log.js';
export { createTestAuthority } from './certificates.js';
export type { TestAuthority, CertFiles, IssueOptions } from './certificates.js';
export { startDns } from './dns-server.js';
export type { DnsRecords } from './dns-server.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `rawFetch`. */
  rawFetch as ask,
  /** @deprecated Use `RawResponse`. */
  type RawResponse as Answer,
} from './raw-fetch.js';
export {
  /** @deprecated Use `uniqueProcessNumber`. */
  uniqueProcessNumber as ownNumber,
} from './free-port.js';
export {
  /** @deprecated Use `findGinkgo`. */
  findGinkgo as ginkgoHere,
  /** @deprecated Use `findNewerGo`. */
  findNewerGo as newerGoFor,
} from './newer-go.js';
export {
  /** @deprecated Use `reportNotTested`. */
  reportNotTested as tellNotTested,
} from './not-tested.js';
export {
  /** @deprecated Use `findNewestEtcd`. */
  findNewestEtcd as newestEtcd,
  /** @deprecated Use `findRealEtcds`. */
  findRealEtcds as realEtcds,
} from './real-etcds.js';
export {
  /** @deprecated Use `createTestAuthority`. */
  createTestAuthority as makeAuthority,
  /** @deprecated Use `TestAuthority`. */
  type TestAuthority as Authority,
  /** @deprecated Use `CertFiles`. */
  type CertFiles as Pair,
  /** @deprecated Use `IssueOptions`. */
  type IssueOptions as Wanted,
} from './certificates.js';
export {
  /** @deprecated Use `connectionRefusedUrl`. */
  connectionRefusedUrl as refusingUrl,
} from './free-port.js';
const isOpensslInstalled = findTool('openssl', undefined) !== undefined;
export {
  /** @deprecated `createTestAuthority` does not need openssl. */
  isOpensslInstalled as hasOpenssl,
  /** @deprecated `createTestAuthority` does not need openssl. */
  isOpensslInstalled as opensslFound,
};
