// The package's public API.
export { mutants } from './catalogue/index.js';
export type { Mutant } from './catalogue/mutant.js';
