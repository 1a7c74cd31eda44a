// The package's public API.
export { runSeed } from './runs/run.js';
export type { Outcome, RunOptions } from './runs/run.js';
export { drawOptions, faultKinds } from './options/options.js';
export type { FaultKind, SimOptions } from './options/options.js';
