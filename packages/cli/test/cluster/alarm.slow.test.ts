// A full store rejects all v3 writes, so no command may report it as healthy.
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import type { ClusterStatus } from '@corral/cluster';
import { findTool } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { subprocessEnv, runInProcess, launcher, createTempHome } from '../run-cli.js';

it('reports the NOSPACE alarm and prints commands that clear it', async () => {
  const home = createTempHome(onTestFinished);
  const name = `full-${process.pid}`;
  const corral = (line: string) =>
    runInProcess(line.split(' '), { home, environment: { CORRAL_NAME: name } });
  const status = async () => JSON.parse((await corral('status -o json')).stdout) as ClusterStatus;
  onTestFinished(async () => {
    await corral(`down ${name}`);
  });
  await corral(`up ${name} --workers 0 --set quota-backend-bytes=1000000`);
  const [url = ''] = (await status()).nodes[0]!.doorUrls!;
  const body = JSON.stringify({ key: btoa('k'), value: btoa('v'.repeat(300_000)) });
  const put = async () => (await fetch(`${url}/v3/kv/put`, { method: 'POST', body })).text();
  const fill = () => expect.poll(put).toContain('database space exceeded');

  await fill();

  await expect.poll(status).toMatchObject({ state: 'degraded', tolerates: 1 });
  expect((await status()).alarms).toContainEqual(
    expect.objectContaining({ alarm: 'NOSPACE', node: 'n1' }),
  );
  const { stdout: text } = await corral('status');
  expect(text).toMatch(/^DEGRADED {2}alarm NOSPACE: the store is full and rejects v3 writes/);
  const waited = await corral('wait ready --timeout 1s');
  expect(waited.code).not.toBe(0);
  expect(waited.stderr).toContain('alarm NOSPACE');
  expect((await corral(`up ${name}`)).stdout).toContain('alarm NOSPACE');
  expect((await corral('check run')).stderr).toContain('alarm NOSPACE');

  const commands = [...text.matchAll(/^ {4}(\S.*)$/gm)].map(([, line]) => line);
  const path = `${dirname(launcher)}:${process.env['PATH'] ?? ''}`;
  const env = { ...subprocessEnv(home), PATH: path };
  await promisify(execFile)('sh', ['-ec', commands.join('\n')], { env });

  expect((await corral('wait ready')).code).toBe(0);
  expect(await status()).not.toHaveProperty('alarms');
  expect(await put()).toContain('"revision"');

  await fill();
  expect((await corral('reset')).code).toBe(0);
  await expect.poll(status).toMatchObject({ state: 'healthy' });
});

const hasEtcd = findTool('etcd', process.env, []) !== undefined;
if (!hasEtcd) reportNotTested('the alarms of a real etcd: etcd is not on PATH');

it.each([
  ['corral', 'CORRUPT'],
  ...(hasEtcd
    ? [
        ['etcd', 'NOSPACE'],
        ['etcd', 'CORRUPT'],
      ]
    : []),
])('starts with --store %s despite a %s alarm, and reports it', async (store, alarm) => {
  const home = createTempHome(onTestFinished);
  const environment = { CORRAL_NAME: `alarm-${process.pid}` };
  const corral = (line: string) => runInProcess(line.split(' '), { home, environment });
  onTestFinished(async () => {
    await corral('down');
  });
  const booted = await corral(`up --central 1 --workers 0 --store ${store} -o json`);
  const { clientUrls, memberId } = (JSON.parse(booted.stdout) as ClusterStatus).nodes[0]!;
  const request = { action: 'ACTIVATE', memberID: BigInt(`0x${memberId}`).toString(), alarm };
  const body = JSON.stringify(request);
  await fetch(`${clientUrls[0]}/v3/maintenance/alarm`, { method: 'POST', body });

  await corral('stop');

  expect((await corral('start')).stdout).toContain(`DEGRADED  alarm ${alarm}`);
});
