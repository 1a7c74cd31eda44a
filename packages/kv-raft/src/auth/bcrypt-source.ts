// Provides the source of the bcrypt library to a worker that is started from a string. This works
// the same from sources, compiled files and a bundle. For a self-contained program, tools/bundle.js
// replaces this module with the text itself.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

/** Returns the source of a CommonJS module that depends only on Node's built-in modules. */
export function bcryptSource(): string {
  return readFileSync(createRequire(import.meta.url).resolve('bcryptjs'), 'utf8');
}
