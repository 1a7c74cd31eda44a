// Functions that describe cluster events. They are pure and use no Node APIs, so they also run in a
// browser.
export { eventEndTime, sortByTime, highestEventId } from './event-times.js';
export { describeAction, toSentenceCase, formatEventTitle } from './describe-event.js';
export {
  describeInjection,
  formatFaultLabel,
  describeHealing,
  formatList,
} from './describe-fault.js';
export { getAffectedNodes, getPartitionSides } from '@corral/check/faults';
export {
  describeEffect as describeLinkEffect,
  formatPercent,
  listAmounts as describeSlowLink,
} from '@corral/check/internal/faults';
export type { PartitionSides } from '@corral/check/faults';
