// The entry point `@corral/check/vitest`.
export { expect, test } from '../check/vitest.js';
