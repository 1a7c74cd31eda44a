// Names that earlier releases of `@corral/kit/testing` exported.
import { findTool } from '../machine/programs.js';

export {
  /** @deprecated Use `rawFetch`. */
  rawFetch as ask,
  /** @deprecated Use `RawResponse`. */
  type RawResponse as Answer,
} from './raw-fetch.js';
export {
  /** @deprecated Use `uniqueProcessNumber`. */
  uniqueProcessNumber as ownNumber,
  /** @deprecated Use `connectionRefusedUrl`. */
  connectionRefusedUrl as refusingUrl,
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

const isOpensslInstalled = findTool('openssl', undefined) !== undefined;
export {
  /** @deprecated `createTestAuthority` does not need openssl. */
  isOpensslInstalled as hasOpenssl,
  /** @deprecated `createTestAuthority` does not need openssl. */
  isOpensslInstalled as opensslFound,
};
