// The public API of this package.
export { readPort } from './config.js';
export { startValidator, usualPort } from './server.js';
export type { RunningValidator, ValidatorOptions } from './server.js';
export { validatorRoutes } from './routes.js';
export type { ValidatorRoutesOptions } from './routes.js';
export { commonHeaders, pagePolicy } from './page-headers.js';
export { refusalOfVisit as refusalOf } from '@corral/kit';
export type { Visit } from '@corral/kit';
