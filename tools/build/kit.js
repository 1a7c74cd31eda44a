// Loads the parts of kit that the build needs. They are TypeScript and may not be compiled yet, so they are
// bundled in memory.
import { join } from 'node:path';
import { build, rolldown } from 'rolldown';

/** @import { BundleRequest } from '@corral/kit/build' */
/** @typedef {typeof import('./kit-exports.js')} Kit */

export const root = join(import.meta.dirname, '../..');

const { output } = await build({
  cwd: root,
  input: join(import.meta.dirname, 'kit-exports.js'),
  platform: 'node',
  tsconfig: false,
  resolve: { extensionAlias: { '.js': ['.ts', '.js'] } },
  write: false,
  output: { comments: false, codeSplitting: false },
});
export const kitCode = output[0].code;
/** @type {Kit} */
export const kit = await import(
  `data:text/javascript;base64,${Buffer.from(kitCode).toString('base64')}`
);

/** Bundles without documentation comments, so that editing one changes no program and no image. */
export const bundle = (/** @type {BundleRequest} */ request) =>
  kit.bundleSources(rolldown, root, {
    ...request,
    output: { comments: { annotation: false, jsdoc: false }, ...request.output },
  });
