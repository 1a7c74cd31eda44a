// A judge with a bug planted in what it judges, as one file for Node. Made from sources: no build is
// needed, and none can be out of date.
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import type { Edit } from '../catalogue/mutant.js';
import { planted, repository } from './plant.js';

/** Modules that export `failureOf` (hunt.ts). */
const judges = {
  cluster: 'packages/sim/test/judge-of-mutants.ts',
  core: 'packages/raft/test/simulation/mutant-checker.ts',
};

const entry = 'hunt-with-judge';

export async function bundleJudge(
  judge: keyof typeof judges,
  edits: readonly Edit[],
  file: string,
): Promise<void> {
  const name = (path: string): string => JSON.stringify(join(repository, path));
  const program =
    `import { hunt } from ${name('packages/mutants/src/trial/hunt.ts')};\n` +
    `import { failureOf } from ${name(judges[judge])};\n` +
    'await hunt(process.argv.slice(2), failureOf);\n';
  const bundle = await rolldown({
    input: entry,
    platform: 'node',
    logLevel: 'silent',
    // `using` is no syntax of Node 20.
    transform: { target: 'node20' },
    resolve: {
      conditionNames: ['@corral/source', 'node', 'import'],
      extensionAlias: { '.js': ['.ts', '.js'] },
    },
    plugins: [
      {
        name: 'planted',
        resolveId: (id) => (id === entry ? id : null),
        load: (id) => (id === entry ? program : null),
        transform: (text, id) => planted(id, text, edits) ?? null,
      },
    ],
  });
  await bundle.write({ file, format: 'esm', codeSplitting: false });
  await bundle.close();
}
