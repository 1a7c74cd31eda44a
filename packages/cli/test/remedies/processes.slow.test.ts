// Tests that each command that an error suggests for process nodes fixes the state that caused the
// error.
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { newHome } from '../run.js';
import { notTried } from './not-tried.js';
import { bootLines, processCases } from './process-cases.js';
import { give, tryRemedy } from './try-remedy.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

const testEnv = { home: newHome(afterAll) };
const dir = newHome(afterAll);
const repository = join(import.meta.dirname, '../../../..');

for (const skipReason of new Set(Object.values(notTried))) {
  const commands = Object.entries(notTried).flatMap(([command, reason]) =>
    reason === skipReason ? [command] : [],
  );
  reportNotTested(`remedies that are not run, because ${skipReason}: ${commands.join('; ')}`);
}

beforeAll(async () => {
  const results = await Promise.all(bootLines(dir).map((line) => give(line, testEnv)));
  for (const { code, stderr } of results) expect(code, stderr).toBe(0);
});

afterAll(async () => {
  await give('corral down --all', testEnv);
});

it.each(processCases(dir, repository))('runs "$remedy", as suggested by "$trigger"', (testCase) =>
  tryRemedy(testCase, testEnv),
);
