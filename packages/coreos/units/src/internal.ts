// Exports for Corral's own packages. They may change in any release.
export { notifyUnavailableReason } from './processes/notify-socket.js';
