// Tests the `leader-killed` fault of `corral try`, with applications that know either one or all of
// the three member addresses.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const home = createTempHome(afterAll);
const application = join(home, 'program.mjs');
writeFileSync(
  application,
  `const urls = process.env.ETCD_ENDPOINTS.split(',').slice(0, Number(process.argv[2]));
  const put = (url) => fetch(url + '/v3/kv/put', { method: 'POST', body: '{"key":"YQ=="}' });
  for (let i = 0; ; i += 1) {
    try {
      if ((await put(urls[i % urls.length])).ok) break;
    } catch (error) {
      if (i === 30) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }`,
);

type Report = { readonly findings: readonly object[]; readonly survived: readonly object[] };

const hasEtcd = existsSync('/usr/bin/etcd');
if (!hasEtcd)
  reportNotTested('corral try --store etcd is not tested here: apt-get install etcd-server');

it.each([
  // A finding takes three kills, so this case also shows that a real etcd is restored between runs.
  [1, 'findings', hasEtcd ? 'etcd' : 'corral'],
  [3, 'survived', 'corral'],
] as const)(
  'reports a client that knows %i of 3 members under `%s` (store: %s)',
  async (count, section, store) => {
    const options = ['-o', 'json', '--store', store, '--only', 'Put a#1=leader-killed'];
    const command = [process.execPath, application, String(count)];
    const { stdout } = await runInProcess(['try', ...options, '--', ...command], { home });

    const tries = section === 'findings' ? 3 : 1;
    const report = JSON.parse(stdout) as Report;
    expect(report[section]).toMatchObject([{ id: 'Put a#1=leader-killed', tries }]);
  },
);

it('rejects the `leader-killed` fault for a single-member cluster', async () => {
  const args = ['try', '--central', '1', '--only', 'Put a#1=leader-killed', '--', 'true'];
  const { code, stderr } = await runInProcess(args, { home });

  expect([code, stderr]).toEqual([2, expect.stringContaining('leader-killed needs --central 3')]);
});
