// Names that earlier releases of `@corral/cluster/status` exported.
export {
  /** @deprecated Use `clearAlarmCommands`. */
  clearAlarmCommands as clearAlarms,
} from './alarms.js';
export {
  /** @deprecated Use `formatAge`. */
  formatAge as age,
} from './missing-nodes.js';
export {
  /** @deprecated Use `commitIndexOf`. */
  commitIndexOf as committedOf,
} from './status.js';
