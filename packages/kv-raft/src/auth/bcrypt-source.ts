// Provides the bcrypt library as source text, so that the hashing worker can be started from a
// string. That works whether the program runs from sources, compiled files or a bundle. In a
// bundle, kit/src/build/replaced-modules.ts replaces this module with the text itself.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

/** Returns the source of a CommonJS module that depends only on Node's built-in modules. */
export function bcryptSource(): string {
  return readFileSync(createRequire(import.meta.url).resolve('bcryptjs'), 'utf8');
}
