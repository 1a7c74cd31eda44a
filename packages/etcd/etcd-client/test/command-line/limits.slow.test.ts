// Tests input that is too large for etcdctl or for the server.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { longTimeouts } from '../support/etcdctl.js';
import { corralEtcd2, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

const program = join(import.meta.dirname, '../../bin/etcdctl.js');
const inputTooLarge = 'standard input is larger than the limit of 32 MiB';
const lineTooLarge = 'a line of standard input is larger than the limit of 32 MiB';

let server: RunningServer;
beforeAll(async () => (server = await startServer(corralEtcd2)));
afterAll(() => server.stop());

it.each([
  ['head -c 34000000 /dev/zero', 'put k', inputTooLarge],
  ['head -c 34000000 /dev/zero', 'txn', lineTooLarge],
  ['head -c 34000000 /dev/zero', 'watch -i', lineTooLarge],
  ['head -c 34000000 /dev/zero', 'user add u --interactive=false', lineTooLarge],
  [
    `yes 'put a b' | sed '1s/.*//' | head -n 100010`,
    'txn',
    'the transaction on standard input exceeds the limit of 100000 lines or 32 MiB',
  ],
  [
    'head -c 16000000 /dev/zero',
    'put k',
    'grpc: received message larger than max (16000008 vs. 2097152)',
  ],
])('rejects oversized input: %s | etcdctl %s', (input, command, message) => {
  const { status, stderr } = spawnSync('sh', ['-c', `${input} | '${program}' ${command}`], {
    encoding: 'utf8',
    env: {
      PATH: `${join(process.execPath, '..')}:/usr/bin:/bin`,
      ETCDCTL_API: '3',
      ETCDCTL_ENDPOINTS: server.clientUrl,
      ...longTimeouts,
    },
  });

  expect(stderr).toContain(`Error: ${message}\n`);
  expect(status).toBeGreaterThan(0);
});
