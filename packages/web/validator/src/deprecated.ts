// Names that earlier releases of `@corral/validator` exported.
export {
  /** @deprecated Use `defaultPort`. */
  defaultPort as usualPort,
} from './server.js';
export {
  /** @deprecated Use `OriginHeaders`. */
  type OriginHeaders as Visit,
  /** @deprecated Use `checkHostAndOrigin`. */
  checkHostAndOrigin as refusalOf,
} from '@corral/kit';
export {
  /** @deprecated Use `securityHeaders`. */
  securityHeaders as commonHeaders,
  /** @deprecated Use `buildContentSecurityPolicy`. */
  buildContentSecurityPolicy as pagePolicy,
} from './page-headers.js';
