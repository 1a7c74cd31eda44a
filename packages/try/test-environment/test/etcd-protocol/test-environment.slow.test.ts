// Tests what `EtcdTestEnvironment` reports to `corral try` about each test run.
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePort } from '@corral/fault-proxy';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { TestEnvironment } from '../../src/temporary-cluster/test-environment.js';
import { createTempHome } from '../temp-home.js';
import { openTestEnvironment, shell } from './support.js';

const home = createTempHome(afterAll);
const port = await findFreePort();
const put = `curl -sf localhost:${port}/v3/kv/put -d '{"key":"YQ=="}'`;
let testEnvironment: TestEnvironment;

beforeAll(async () => {
  testEnvironment = await openTestEnvironment(home, { central: '1', port: [String(port)] });
});
// A cleanup that `beforeAll` returns would run after the removal of `home`.
afterAll(() => testEnvironment.close());

it('runs the given command line and environment instead of the default command', async () => {
  const [cwd, stdoutFile] = [join(home, 'below'), join(home, 'stdout')];
  mkdirSync(cwd);
  const argv = ['sh', '-c', 'echo "${PWD##*/} $A $B ${PATH%%:*}"; echo to stderr >&2'];
  const prepend = { B: 'alone', PATH: '/first' };
  const { output } = await testEnvironment.run({
    invocation: { words: argv, cwd, env: { A: 'a' }, prepend, stdoutFile },
  });

  expect(readFileSync(stdoutFile, 'utf8')).toBe('below a alone /first\n');
  expect(output).toMatchObject([{ text: 'to stderr' }]);
});

it('counts requests separately for each run', async () => {
  const runAndCount = async (script: string): Promise<readonly unknown[]> => {
    const { usesDirect } = await testEnvironment.run(shell(script));
    return [testEnvironment.requestsSoFar?.(), usesDirect];
  };

  expect(await runAndCount('curl -s "$CORRAL_DIRECT_ENDPOINTS/version"')).toEqual([1, true]);
  expect(await runAndCount(`${put}; ${put}`)).toEqual([2, false]);
  expect(await runAndCount('true')).toEqual([0, false]);
});

it('starts the outage of a `late-start` fault at the first connection, and ends it with the run', async () => {
  const fault = { name: '', count: 1, kind: 'late-start' } as const;
  expect(await testEnvironment.run({ ...shell('true'), failure: fault })).not.toHaveProperty(
    'outage',
  );

  const runWithOutage = await testEnvironment.run({ ...shell(put), failure: fault });
  expect(runWithOutage.code).not.toBe(0);
  expect(runWithOutage.outage?.from).toBeGreaterThan(0);
  expect((await testEnvironment.run(shell(put))).code).toBe(0);
});

it('keeps its port when a membership change forces a new cluster', async () => {
  const addMember = `curl -sf localhost:${port}/v3/cluster/member/add -d '{"peerURLs":["http://127.0.0.1:${await findFreePort()}"],"isLearner":true}'`;
  const before = await testEnvironment.run(shell(`echo $CORRAL_NAME; ${addMember}`));
  const after = await testEnvironment.run(shell(`echo $CORRAL_NAME; ${put}`));

  expect([before.code, after.code]).toEqual([0, 0]);
  expect(after.output[0]?.text).not.toBe(before.output[0]?.text);
});
