// Exports for Corral's other packages. They may change in any release.
export { describeAction, describeOutcome } from './history/describe.js';
