// The entry point `@corral/kit/bundled`.
export { encodeCodeCache, readBundle, runBundle, wrapBundleCode } from '../programs/bundled.js';
export type { LoadedBundle } from '../programs/bundled.js';
