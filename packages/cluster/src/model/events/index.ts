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
export {
  describeEffect as describeLinkEffect,
  formatPercent,
  getAffectedNodes,
  getPartitionSides,
  listAmounts as describeSlowLink,
} from '@corral/trials/faults';
export type { PartitionSides } from '@corral/trials/faults';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `eventEndTime`. */
  eventEndTime as doneAt,
  /** @deprecated Use `sortByTime`. */
  sortByTime as inOrderOfTime,
  /** @deprecated Use `highestEventId`. */
  highestEventId as lastIdOf,
} from './event-times.js';
export {
  /** @deprecated Use `describeAction`. */
  describeAction as orderStory,
  /** @deprecated Use `toSentenceCase`. */
  toSentenceCase as sentence,
  /** @deprecated Use `formatEventTitle`. */
  formatEventTitle as titleOf,
} from './describe-event.js';
export {
  /** @deprecated Use `describeInjection`. */
  describeInjection as faultStory,
  /** @deprecated Use `formatFaultLabel`. */
  formatFaultLabel as faultTitle,
  /** @deprecated Use `describeHealing`. */
  describeHealing as healStory,
  /** @deprecated Use `formatList`. */
  formatList as listed,
} from './describe-fault.js';
export {
  /** @deprecated Use `describeLinkEffect`. */
  describeEffect as effectOf,
  /** @deprecated Use `formatPercent`. */
  formatPercent as percentOf,
  /** @deprecated Use `describeSlowLink`. */
  listAmounts as slownessOf,
  /** @deprecated Use `getAffectedNodes`. */
  getAffectedNodes as nodesOf,
  /** @deprecated Use `getPartitionSides`. */
  getPartitionSides as sidesOf,
  /** @deprecated Use `PartitionSides`. */
  type PartitionSides as Sides,
} from '@corral/trials/faults';
