// Exports for Corral's own packages. They may change in any release.
export { parseShowOutput, parseUnitProperties } from './manager/show-output.js';
export type { UnitProperties } from './manager/show-output.js';
export { notifyUnavailableReason } from './processes/notify-socket.js';
