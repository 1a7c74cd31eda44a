// Turns the remedy cases into tests, and boots the clusters that the cases of a file share.
import { join } from 'node:path';
import { allowsUserNamespaces } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createTempHome } from '../run-cli.js';
import { bootCommand, containerCases } from './container-cases.js';
import { bootCommands, processCases } from './process-cases.js';
import type { RemedyCase } from './remedy-case.js';
import { runCommandLine, runRemedyCase } from './run-remedy.js';
import type { ShellEnvironment } from './run-remedy.js';

type CaseFilter = (testCase: RemedyCase) => boolean;

const repository = join(import.meta.dirname, '../../../..');

export function defineProcessTests(testEnv: ShellEnvironment, filter: CaseFilter): void {
  const dir = createTempHome(afterAll);
  const cases = processCases(dir, repository).filter(
    ({ remedy }) =>
      !remedy.includes('fleet.service') || allowsUserNamespaces('fleet on process nodes'),
  );
  defineTests(testEnv, bootCommands(dir), cases.filter(filter));
}

export function defineContainerTests(testEnv: ShellEnvironment, filter: CaseFilter): void {
  defineTests(testEnv, [bootCommand], containerCases().filter(filter));
}

function defineTests(
  testEnv: ShellEnvironment,
  bootLines: readonly string[],
  cases: readonly RemedyCase[],
): void {
  beforeAll(async () => {
    const results = await Promise.all(bootLines.map((line) => runCommandLine(line, testEnv)));
    for (const { code, stderr } of results) expect(code, stderr).toBe(0);
  });

  afterAll(async () => {
    await runCommandLine('corral down --all', testEnv);
  });

  it.each(cases)('the remedy "$remedy" works after "$trigger"', (testCase) =>
    runRemedyCase(testCase, testEnv),
  );
}
