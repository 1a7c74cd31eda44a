// Tests the size limits on input that comes from the user's tests.
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readEtcdSettings } from '../../src/protocols/etcd/shim/settings.js';
import { runCommandUnderTest } from '../../src/temporary-cluster/run-command.js';
import { createTempHome } from '../temp-home.js';

const home = createTempHome(afterAll);

it('rejects an etcd config file larger than 1 MiB', () => {
  writeFileSync(join(home, 'etcd.yml'), '');
  truncateSync(join(home, 'etcd.yml'), 2 ** 20 + 1);

  expect(() =>
    readEtcdSettings({ args: ['--config-file=etcd.yml'], variables: {}, cwd: home }),
  ).toThrow('cannot read etcd.yml: larger than the limit of 1 MiB');
});

it('kills a test-listing command whose output exceeds 256 MiB', async () => {
  const stdoutFile = join(home, 'stdout');
  // A sparse file simulates the large output.
  const script = 'dd if=/dev/null of=stdout bs=1 seek=268435457 2>/dev/null; exec sleep 60';

  const { code, isHung, output } = await runCommandUnderTest(['sh', '-c', script], {
    cwd: home,
    env: process.env,
    stdoutFile,
    timeoutMs: 10_000,
    signal: new AbortController().signal,
  });

  expect([code > 128, isHung]).toEqual([true, false]);
  expect(output.at(-1)?.text).toContain('larger than the limit of 256 MiB');
});
