// Tests what `EtcdTestEnvironment` reports to the search about each run.
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '@corral/witness';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Context } from '../../src/context/context.js';
import { etcd } from '../../src/protocols/etcd/protocol.js';
import type { OpenStage } from '../../src/temporary-cluster/stage.js';
import { newHome, plainTerminal } from '../run.js';

const home = newHome(afterAll);
const port = await freePort();
const put = `curl -sf localhost:${port}/v3/kv/put -d '{"key":"YQ=="}'`;
const shell = (script: string) => ({ invocation: { words: ['sh', '-c', script] } });
let stage: OpenStage;

beforeAll(async () => {
  const context: Context = {
    home,
    folder: home,
    environment: { PATH: process.env['PATH'] ?? '' },
    signal: new AbortController().signal,
    terminal: plainTerminal,
    streams: { stdout: () => undefined, stderr: () => undefined },
    ends: { stdin: undefined, stdout: process.stdout, stderr: process.stderr },
    ask: undefined,
    onLeave: () => undefined,
  };
  const options = { kill: undefined, command: ['false'], context, only: [] };
  const setting = await etcd.forSearch({ central: '1', port: [String(port)] }, options);
  stage = await setting.openStage();
  return () => stage.close();
});

it('runs an invocation instead of the default command', async () => {
  const [cwd, stdoutFile] = [join(home, 'below'), join(home, 'stdout')];
  mkdirSync(cwd);
  const words = ['sh', '-c', 'echo "${PWD##*/} $A $B ${PATH%%:*}"; echo to stderr >&2'];
  const prepend = { B: 'alone', PATH: '/first' };
  const { output } = await stage.run({
    invocation: { words, cwd, env: { A: 'a' }, prepend, stdoutFile },
  });

  expect(readFileSync(stdoutFile, 'utf8')).toBe('below a alone /first\n');
  expect(output).toMatchObject([{ text: 'to stderr' }]);
});

it('counts requests separately for each run', async () => {
  const factsOf = async (script: string): Promise<readonly unknown[]> => {
    const { usesDirect } = await stage.run(shell(script));
    return [stage.requestsSoFar?.(), usesDirect];
  };

  expect(await factsOf('curl -s "$CORRAL_DIRECT_ENDPOINTS/version"')).toEqual([1, true]);
  expect(await factsOf(`${put}; ${put}`)).toEqual([2, false]);
  expect(await factsOf('true')).toEqual([0, false]);
});

it('starts an outage only when a client connects, and ends it with the run', async () => {
  const failure = { name: '', count: 1, kind: 'late-start' } as const;
  expect(await stage.run({ ...shell('true'), failure })).not.toHaveProperty('outage');

  const met = await stage.run({ ...shell(put), failure });
  expect(met.code).not.toBe(0);
  expect(met.outage?.from).toBeGreaterThan(0);
  expect((await stage.run(shell(put))).code).toBe(0);
});

it('keeps its port when it replaces its cluster', async () => {
  const add = `curl -sf localhost:${port}/v3/cluster/member/add -d '{"peerURLs":["http://127.0.0.1:${await freePort()}"],"isLearner":true}'`;
  const before = await stage.run(shell(`echo $CORRAL_NAME; ${add}`));
  const after = await stage.run(shell(`echo $CORRAL_NAME; ${put}`));

  expect([before.code, after.code]).toEqual([0, 0]);
  expect(after.output[0]?.text).not.toBe(before.output[0]?.text);
});
