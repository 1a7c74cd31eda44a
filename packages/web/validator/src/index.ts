// The exports for Corral's other packages.
export { readPort } from './config.js';
export { startValidator } from './server.js';
export type { RunningValidator, ValidatorOptions } from './server.js';
export { validatorRoutes } from './routes.js';
export { securityHeaders, buildContentSecurityPolicy } from './page-headers.js';
