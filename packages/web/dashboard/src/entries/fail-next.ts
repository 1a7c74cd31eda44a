// The entry point `@corral/dashboard/fail-next`.
export { startFailNextServer } from '../server/fail-next-server.js';
