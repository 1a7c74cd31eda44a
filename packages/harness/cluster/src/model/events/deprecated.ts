// Names that earlier releases of `@corral/cluster/words` exported.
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
} from '@corral/check/internal/faults';
export {
  /** @deprecated Use `getAffectedNodes`. */
  getAffectedNodes as nodesOf,
  /** @deprecated Use `getPartitionSides`. */
  getPartitionSides as sidesOf,
  /** @deprecated Use `PartitionSides`. */
  type PartitionSides as Sides,
} from '@corral/check/faults';
