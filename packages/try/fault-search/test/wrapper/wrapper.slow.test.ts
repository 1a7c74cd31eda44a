import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, it } from 'vitest';
import type { Launch } from '../../src/runs/test-environment.js';
import { Wrapper } from '../../src/wrapper/wrapper.js';
import { createRunnerContext } from '../runners/runner-context.js';

it('releases a waiting shim for the teardown, even if its run has ended with an error', async () => {
  const { cwd, scratch } = createRunnerContext({});
  const env = { PATH: process.env['PATH'] };
  const wrapper = new Wrapper({ env, scratch, isTestCommand: () => true });
  const advancing = wrapper.advance(async ({ intercept, signal }) => {
    const start: Launch['start'] = async ({ words, prepend }) => {
      const PATH = [prepend?.['PATH'], env.PATH].join(delimiter);
      await once(spawn('sh', words, { cwd, env: { PATH }, signal }), 'exit');
      return { from: 0, code: 0, isHung: false, lengthMs: 0, output: [] };
    };
    await intercept?.({ invocation: { words: ['-c', 'node --test; echo $? >code'] }, env, start });
    throw new Error('the cluster is gone');
  }, 0);
  await expect(advancing).rejects.toThrow('the cluster is gone');

  await wrapper.close(1);

  expect(readFileSync(join(cwd, 'code'), 'utf8')).toBe('1\n');
});
