// The entry point `@corral/proxy/flags`.
export { proxyFlags, readProxySettings } from '../flags.js';
export type { ProxySettings } from '../flags.js';
