// Writes single-file bundles and other build output that a running process may load at any time.
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { build } from 'rolldown';
import { inlineBcrypt, stubSchemaCompilers } from './bundle-plugins.js';

/** @import { Plugin } from 'rolldown' */

/**
 * Bundles `input` into one `file`: as CommonJS if the name ends in .cjs, otherwise as an ES module.
 *
 * @param {string} input
 * @param {string} file
 * @param {{ external?: string | string[], plugins?: readonly Plugin[] }} [options]
 */
export async function bundleModule(input, file, { external = [], plugins = [] } = {}) {
  const { output } = await build({
    input,
    external,
    platform: 'node',
    plugins: [inlineBcrypt, stubSchemaCompilers, ...plugins],
    write: false,
    output: { format: file.endsWith('.cjs') ? 'cjs' : 'esm', codeSplitting: false },
  });
  writeAtomically(file, output[0].code);
}

/**
 * Replaces the file in one step, so that a process that loads it meanwhile never reads a partial
 * file.
 *
 * @param {string} path
 * @param {string} text
 */
function writeAtomically(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  const tempPath = `${path}.${process.pid}`;
  writeFileSync(tempPath, text);
  renameSync(tempPath, path);
}
