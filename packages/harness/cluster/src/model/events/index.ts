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
