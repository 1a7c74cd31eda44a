import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { reportNotTested } from '../../src/testing/index.js';

it('records a reason only once when it is reported several times', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-notes-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  vi.stubEnv('CORRAL_NOT_TESTED', dir);
  onTestFinished(() => void vi.unstubAllEnvs());

  for (const line of ['no engine', 'no ssh', 'no engine']) reportNotTested(line);

  const lines = readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8'));
  expect(lines.sort()).toEqual(['no engine\n', 'no ssh\n']);
});
