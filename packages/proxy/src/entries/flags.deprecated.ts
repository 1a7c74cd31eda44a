// Names that earlier releases of `@corral/proxy/flags` exported.
export {
  /** @deprecated Use `readProxySettings`. */
  readProxySettings as readProxy,
} from '../flags.js';
