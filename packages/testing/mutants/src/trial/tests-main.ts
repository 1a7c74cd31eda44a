// The `tests` checker. It runs one test file, and plants the bug as vitest loads the sources.
//
// The arguments are `FILE EDITS NAMES`, where EDITS is JSON and NAMES is a pattern that selects the
// tests. Prints a `TestResult` as one line of JSON.
import { defaultServerConditions } from 'vite';
import { startVitest } from 'vitest/node';
import type { Edit } from '../catalog/mutant.js';
import { applyEdits } from './plant.js';

export type TestResult = { readonly failed: readonly string[]; readonly cpuMs: number };

const [file = '', editsJson = '[]', namePattern = ''] = process.argv.slice(2);
const edits = JSON.parse(editsJson) as readonly Edit[];

const vitest = await startVitest(
  [file],
  {
    config: false,
    watch: false,
    include: [file],
    reporters: [{}],
    testTimeout: 20_000,
    bail: 1,
    ...(namePattern === '' ? {} : { testNamePattern: namePattern }),
    pool: 'threads',
    maxWorkers: 1,
  },
  {
    ssr: { resolve: { conditions: ['@corral/source', ...defaultServerConditions] } },
    plugins: [
      { name: 'planted', enforce: 'pre', transform: (text, id) => applyEdits(id, text, edits) },
    ],
  },
);
const failed = vitest.state
  .getTestModules()
  .flatMap((module) => [...module.children.allTests('failed')])
  .map((test) => test.fullName);
await vitest.close();
const { user, system } = process.cpuUsage();
const result: TestResult = { failed, cpuMs: Math.round((user + system) / 1_000) };
console.log(JSON.stringify(result));
process.exit(0);
