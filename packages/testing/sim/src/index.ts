// The exports for Corral's other packages.
export { runSeed } from './runs/run.js';
