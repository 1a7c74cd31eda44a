// Exports for Corral's other packages. They may change in any release.
export { OutputTail, keptOutputLines } from './runs/output-tail.js';
