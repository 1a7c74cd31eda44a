// Names that earlier releases of `@corral/proxy` exported.
export type {
  /** @deprecated Use `RunProxyOptions`. */
  RunProxyOptions as RunOptions,
} from './run-proxy.js';
export {
  /** @deprecated Use `etcdProxyProgram`. */
  etcdProxyProgram as etcdProxy,
} from './config.js';
