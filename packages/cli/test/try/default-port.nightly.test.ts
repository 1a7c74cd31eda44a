// Tests how `corral try` and `corral run` share port 2379 with the tests. Each case
// has a network namespace of its own, so that it cannot reach a real etcd.
import { spawnSync } from 'node:child_process';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { createTempHome, launcher, runAsSubprocess } from '../run-cli.js';

const home = createTempHome(afterAll);
const isolate = ['unshare', '-rn', 'sh', '-c', 'ip link set lo up && exec "$@"', '-'];
const canIsolate = spawnSync('unshare', [...isolate.slice(1), 'true']).status === 0;
if (!canIsolate) reportNotTested('port 2379 is not tested here: it needs a network namespace');

const put = 'curl -sSf -XPUT "$CORRAL_URL/v2/keys/a" -dvalue=1';

function listed(script: string): readonly string[] {
  return ['--list', 'echo a; echo b', '--', 'sh', '-c', script];
}

describe.runIf(canIsolate)('port 2379', () => {
  const listen = `'${process.execPath}' -e 'net.createServer().listen(2379, "0.0.0.0").unref()'`;
  const useHostOnly = 'curl -sSf "${CORRAL_URL%:*}:2379/version"';

  it.each([
    [
      'is free for the tests of a search',
      ['try', '--only', 'PUT /v2/keys/a#1=refused'],
      `${listen} && (${put} || ${put})`,
    ],
    [
      'is free for `corral run` with another --port',
      ['run', '--port', '22379'],
      `${listen} && ${put}`,
    ],
    ["is otherwise the port at the members' hosts", ['run'], useHostOnly],
  ])('%s', async (_, args, script) => {
    const { code, stderr } = await runAsSubprocess(
      [...args, '--central', '1', '--', 'sh', '-c', script],
      {
        home,
        command: [...isolate, launcher],
      },
    );

    expect(code, stderr).toBe(0);
  });
});

it.runIf(canIsolate)(
  'serves port 2379 to a test whose fixture uses the usual endpoints',
  async () => {
    const get = 'curl -sSf http://127.0.0.1:2379/v2/keys/a';
    const options = ['--central', '1', '--test', 'a', '--only', 'GET /v2/keys/a#1=answer-lost'];

    const { code, stdout, stderr } = await runAsSubprocess(
      ['try', ...options, ...listed(`${put}; ${get} || ${get}`)],
      { home, command: [...isolate, launcher] },
    );

    expect([code, stdout], stderr).toEqual([0, expect.stringContaining('survived')]);
  },
);
