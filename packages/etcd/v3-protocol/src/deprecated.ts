// Names that earlier releases of `@corral/etcd3` exported.
export {
  /** @deprecated Use `readDelimitedFields`. */
  readDelimitedFields as partsOf,
} from './wire/reader.js';
export {
  /** @deprecated Use `rpcsByGatewayPath`. */
  rpcsByGatewayPath as rpcOfGatewayPath,
} from './messages/rpcs.js';
export {
  /** @deprecated Use `JsonValueScanner`. */
  JsonValueScanner as ValueEnd,
} from './json/value-scanner.js';
export {
  /** @deprecated Use `hashHistory`. */
  hashHistory as historyHashOf,
  /** @deprecated Use `summarizeDatabase`. */
  summarizeDatabase as summaryOf,
  /** @deprecated Use `DatabaseSummary`. */
  type DatabaseSummary as Summary,
} from './database/summary.js';
export {
  /** @deprecated Use `formatMemberJson`. */
  formatMemberJson as memberText,
  /** @deprecated Use `DatabaseProgress`. */
  type DatabaseProgress as Progress,
} from './database/records.js';
export type {
  /** @deprecated Use `JsonMessageDecoder`. */
  JsonMessageDecoder as JsonMessages,
} from './json/read.js';
