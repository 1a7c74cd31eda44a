// The public API of this package.
export { readPort } from './config.js';
export { startValidator, defaultPort } from './server.js';
export type { RunningValidator, ValidatorOptions } from './server.js';
export { validatorRoutes } from './routes.js';
export type { ValidatorRoutesOptions } from './routes.js';
export { securityHeaders, buildContentSecurityPolicy } from './page-headers.js';
export { checkHostAndOrigin } from '@corral/kit';
export type { OriginHeaders } from '@corral/kit';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `defaultPort`. */
  defaultPort as usualPort,
} from './server.js';
export type {
  /** @deprecated Use `OriginHeaders`. */
  OriginHeaders as Visit,
} from '@corral/kit';
export {
  /** @deprecated Use `checkHostAndOrigin`. */
  checkHostAndOrigin as refusalOf,
} from '@corral/kit';
export {
  /** @deprecated Use `securityHeaders`. */
  securityHeaders as commonHeaders,
  /** @deprecated Use `buildContentSecurityPolicy`. */
  buildContentSecurityPolicy as pagePolicy,
} from './page-headers.js';
