// Names that earlier releases of `@corral/dashboard/fail-next` exported.
export {
  /** @deprecated Use `startFailNextServer`. */
  startFailNextServer as startFailNextFront,
} from '../server/fail-next-server.js';
