// Exports for Corral's other packages. They may change in any release.
export { keptOutputLines } from './runners/runner.js';
export { OutputTail } from './runs/output-tail.js';
