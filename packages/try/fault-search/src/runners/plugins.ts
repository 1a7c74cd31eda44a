// Provides the plug-ins that run inside the user's test runners. They are source files in this
// package's plugins/ directory. The npm package has no such directory, so kit/src/build/replaced-modules.ts
// replaces this module with one that contains their text.
import { readFileSync } from 'node:fs';

/** Returns the text of a file below plugins/, such as `javascript/mocha.cjs`. */
export function readPlugin(relativePath: string): string {
  return readFileSync(new URL(`../../plugins/${relativePath}`, import.meta.url), 'utf8');
}
