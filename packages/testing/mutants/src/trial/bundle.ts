// Bundles a checker and the code under test, with the bug planted, into one file for Node. It reads
// the sources directly, so it needs no build and cannot be out of date.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bundleSources } from '@corral/kit/build';
import { rolldown } from 'rolldown';
import type { Edit } from '../catalog/mutant.js';
import { applyEdits, repoRoot } from './plant.js';

/** The entry module of each checker. It must export `findFailure`, a `SeedRunner` (see run-seeds.ts). */
const checkerModules = {
  cluster: 'packages/testing/sim/test/mutant-checker.ts',
  core: 'packages/testing/sim/test/core-mutant-checker.ts',
};

export async function bundleChecker(
  checker: keyof typeof checkerModules,
  edits: readonly Edit[],
  file: string,
): Promise<void> {
  const importPath = (path: string): string => JSON.stringify(join(repoRoot, path));
  const program =
    `import { runUntilFailure } from ${importPath('packages/testing/mutants/src/trial/run-seeds.ts')};\n` +
    `import { findFailure } from ${importPath(checkerModules[checker])};\n` +
    'await runUntilFailure(process.argv.slice(2), findFailure);\n';
  const { chunks } = await bundleSources(rolldown, repoRoot, {
    entry: program,
    plugins: [{ name: 'planted', transform: (text, id) => applyEdits(id, text, edits) ?? null }],
    output: { format: 'esm', codeSplitting: false },
  });
  await writeFile(file, chunks[0].code);
}
