// Functions that describe cluster events. They are pure and use no Node APIs, so they also run in a
// browser.
export { doneAt, inOrderOfTime, lastIdOf } from './event-times.js';
export { orderStory, sentence, titleOf } from './event-words.js';
export {
  effectOf,
  faultStory,
  faultTitle,
  healStory,
  listed,
  percentOf,
  slownessOf,
} from './fault-words.js';
export { nodesOf, sidesOf } from '@corral/trials/faults';
export type { Sides } from '@corral/trials/faults';
