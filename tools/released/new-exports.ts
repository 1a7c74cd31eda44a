// The exports that the next release adds to the public entry points on purpose, and then has to keep.
// A name that only Corral's own packages need belongs in `@corral/NAME/internal` instead.

/** By entry point, under the package's current name. Empty it after recording a release. */
export const intendedNewExports: Readonly<Record<string, readonly string[]>> = {};
