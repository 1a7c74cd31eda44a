// The entry point `@corral/trials/vitest`.
export { expect, test } from '../check/vitest.js';
