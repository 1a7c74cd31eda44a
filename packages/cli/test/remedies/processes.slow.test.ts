// Runs the commands that errors suggest for process nodes, and checks that each one fixes its error
// or prints the expected output.
import { join } from 'node:path';
import { allowsUserNamespaces } from '@corral/kit/internal/testing';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { createTempHome } from '../run-cli.js';
import { untestedRemedies } from './untested-remedies.js';
import { bootCommands, processCases } from './process-cases.js';
import { runCommandLine, runRemedyCase } from './run-remedy.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

const testEnv = { home: createTempHome(afterAll) };
const dir = createTempHome(afterAll);
const repository = join(import.meta.dirname, '../../../..');

for (const skipReason of new Set(Object.values(untestedRemedies))) {
  const commands = Object.entries(untestedRemedies).flatMap(([command, reason]) =>
    reason === skipReason ? [command] : [],
  );
  reportNotTested(`remedies that are not run, because ${skipReason}: ${commands.join('; ')}`);
}

beforeAll(async () => {
  const results = await Promise.all(bootCommands(dir).map((line) => runCommandLine(line, testEnv)));
  for (const { code, stderr } of results) expect(code, stderr).toBe(0);
});

afterAll(async () => {
  await runCommandLine('corral down --all', testEnv);
});

const cases = processCases(dir, repository).filter(
  ({ remedy }) =>
    !remedy.includes('fleet.service') || allowsUserNamespaces('fleet on process nodes'),
);

it.each(cases)('the remedy "$remedy" works after "$trigger"', (testCase) =>
  runRemedyCase(testCase, testEnv),
);
