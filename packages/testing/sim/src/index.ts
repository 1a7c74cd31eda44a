// The package's public API.
export { runSeed } from './runs/run.js';
