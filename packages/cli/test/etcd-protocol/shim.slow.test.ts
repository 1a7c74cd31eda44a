// Tests the `etcd` shim, for test suites that start etcd from PATH themselves.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isAlive } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { findFreePort } from '@corral/fault-proxy';
import { afterAll, expect, it } from 'vitest';
import { runAsSubprocess, runInProcess, createTempHome } from '../run-cli.js';
import { writeSuite } from './support.js';
import type { TryReport } from './support.js';

const home = createTempHome(afterAll);
const hasEtcd = existsSync('/usr/bin/etcd');
if (!hasEtcd)
  reportNotTested('the shim with --store etcd is not tested here: apt-get install etcd-server');

const startHelperSource = `const start = (args, extraEnv = {}) => {
  const options = { cwd: mkdtempSync('${home}/server-'), env: { ...env, ...extraEnv }, detached: true, stdio: 'ignore' };
  const server = spawn('etcd', args, options);
  appendFileSync('${home}/pids', server.pid + '\\n');
  server.unref();
  return server;
};
`;

async function freeUrls(count: number): Promise<readonly string[]> {
  const ports = await Promise.all(Array.from({ length: count }, findFreePort));
  return ports.map((port) => `http://127.0.0.1:${port}`);
}

function survivingPids(): readonly number[] {
  const pids = readFileSync(join(home, 'pids'), 'utf8').trim().split('\n').map(Number);
  return pids.filter((pid) => isAlive(pid));
}

it('proxies servers that are configured by flags, variables and a config file', async () => {
  const allUrls = await freeUrls(6);
  const command = writeSuite(
    home,
    'three',
    `${startHelperSource}
    const [a, b, c, ...peers] = ${JSON.stringify(allUrls)};
    const members = peers.map((url, i) => 'm' + i + '=' + url).join();
    const settings = (i, url) => Object.entries({
      name: 'm' + i, 'listen-client-urls': url, 'advertise-client-urls': url, 'initial-cluster': members,
      'listen-peer-urls': peers[i], 'initial-advertise-peer-urls': peers[i],
    });
    start(settings(0, a).flatMap(([name, value], i) => (i % 2 ? ['-' + name, value] : '--' + name + '=' + value)));
    start([], Object.fromEntries(settings(1, b).map(([name, value]) => ['ETCD_' + name.toUpperCase().replaceAll('-', '_'), value])));
    writeFileSync('${home}/etcd.yml', settings(2, c).map((pair) => pair.join(': ')).join('\\n'));
    const third = start(['--config-file', '${home}/etcd.yml']);
    for (const [key, url] of Object.entries({ c, b, a })) await until(() => put(url, key));
    const list = await post(a, 'cluster/member/list', {});
    assert.deepEqual(list.members.flatMap((member) => member.clientURLs).sort(), [a, b, c].sort());
    third.ref();
    third.kill('SIGKILL');
    await once(third, 'exit');
    await until(() => assert.rejects(once(connect(new URL(c).port, '127.0.0.1').on('error', () => {}).unref(), 'connect')));`,
  );
  const ids = ['a', 'b', 'c'].map((key) => `Put ${key}#1=answer-lost`);
  const options = [
    '-o',
    'json',
    '--central',
    '1',
    '--jobs',
    '1',
    ...ids.flatMap((id) => ['--only', id]),
  ];
  const { stdout, stderr } = await runAsSubprocess(['try', ...options, '--', ...command], { home });

  expect(stdout, stderr).not.toBe('');
  expect((JSON.parse(stdout) as TryReport).survived).toMatchObject(ids.map((id) => ({ id })));
  expect(survivingPids()).toEqual([]);
});

it.each(hasEtcd ? ['corral', 'etcd'] : ['corral'])(
  "injects a `lease-expired` fault, but no `leader-killed` fault, into the suite's own server with `--store %s`",
  async (store) => {
    const [url, peer] = await freeUrls(2);
    const command = writeSuite(
      home,
      `lease-${store}`,
      `${startHelperSource}
      const url = '${url}';
      assert.equal(/Go Version: go\\d/.test(execFileSync('etcd', ['--version'], { env: { PATH: env.PATH } })), ${store === 'etcd'});
      start(['--listen-client-urls', url, '--advertise-client-urls', url, '--listen-peer-urls', '${peer}', '--heartbeat-interval=10', '--election-timeout=100']);
      await until(async () => assert((await fetch(url + '/health')).ok));
      const { ID } = await post(url, 'lease/grant', { TTL: 600 });
      await put(url, 'a');
      assert((await post(url, 'lease/timetolive', { ID })).TTL > 0);`,
    );
    const only = ['--only', 'Put a#1=lease-expired', '--only', 'Put a#1=leader-killed'];
    const options = ['-o', 'json', '--jobs', '1', '--store', store, ...only];
    const { stdout, stderr } = await runInProcess(['try', ...options, '--', ...command], {
      home,
    });

    expect(stdout, stderr).not.toBe('');
    const { findings, survived } = JSON.parse(stdout) as TryReport;
    expect([findings, survived]).toMatchObject([[{ id: 'Put a#1=lease-expired' }], []]);
  },
);

it('warns that `corral run --fault` does not affect an etcd that the suite starts', async () => {
  const [url, peer] = await freeUrls(2);
  const command = writeSuite(
    home,
    'under-run',
    `${startHelperSource}
    start(['--listen-client-urls=${url}', '--advertise-client-urls=${url}', '--listen-peer-urls=${peer}']);
    await until(() => put('${url}', 'a'));
    process.exit(3);`,
  );
  const options = ['--central', '1', '--fault', 'pause n1 @0s'];
  const { code, stderr } = await runInProcess(['run', ...options, '--', ...command], { home });

  expect([code, stderr]).toEqual([3, expect.stringContaining('started their own etcd')]);
  expect(survivingPids()).toEqual([]);
});
