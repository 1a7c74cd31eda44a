// Exports for Corral's other packages. They may change in any release.
export { describeAction, describeOutcome } from './history/describe.js';
export { checkSet } from './checkers/set.js';
export type { SetVerdict } from './checkers/set.js';
