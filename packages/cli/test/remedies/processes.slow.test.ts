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

const scene = { home: newHome(afterAll) };
const folder = newHome(afterAll);
const repository = join(import.meta.dirname, '../../../..');

for (const why of new Set(Object.values(notTried))) {
  const commands = Object.entries(notTried).flatMap(([one, reason]) =>
    reason === why ? [one] : [],
  );
  reportNotTested(`remedies that are not run, because ${why}: ${commands.join('; ')}`);
}

beforeAll(async () => {
  const booted = await Promise.all(bootLines(folder).map((line) => give(line, scene)));
  for (const { code, stderr } of booted) expect(code, stderr).toBe(0);
});

afterAll(async () => {
  await give('corral down --all', scene);
});

it.each(processCases(folder, repository))('runs "$remedy", as suggested by "$trigger"', (one) =>
  tryRemedy(one, scene),
);
