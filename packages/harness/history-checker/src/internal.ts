// Exports for Corral's other packages. They may change in any release.
export { describeAction, describeOutcome, writtenIndex } from './history/describe.js';
export { eventHistorySize, isWatched } from './checkers/watch.js';
export { checkDurability } from './checkers/durability.js';
export { checkSet } from './checkers/set.js';
export type { SetVerdict } from './checkers/set.js';
export { findLargestLoss } from './history/losses.js';
export { renderProbes } from './visualization/page.js';
