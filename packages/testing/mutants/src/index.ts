// The exports for Corral's other packages.
export { mutants } from './catalog/index.js';
export type { Mutant } from './catalog/mutant.js';
