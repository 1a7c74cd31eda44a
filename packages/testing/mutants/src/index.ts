// The package's public API.
export { mutants } from './catalog/index.js';
export type { Mutant } from './catalog/mutant.js';
