// Events of a cluster in words, also for programs that run in a browser: pure functions, nothing of Node.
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
