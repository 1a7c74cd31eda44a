// Tests `--port` and `--env`, for test suites that expect etcd at a specific address.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { reportNotTested } from '@corral/kit/testing';
import { findFreePort } from '@corral/fault-proxy';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { runAsSubprocess, runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';
import { occupyPort, writeSuite } from './support.js';
import type { TryReport } from './support.js';

const home = createTempHome(afterAll);
const corral = (...args: readonly string[]): Promise<RunResult> =>
  runInProcess(args, { home, environment: { CORRAL_HOME: home } });
const hasIpv6 = Object.values(networkInterfaces()).some((addresses) =>
  addresses?.some(({ address }) => address === '::1'),
);
if (!hasIpv6) reportNotTested('--port at ::1 is not tested here: the host has no such address');
const otherHost = hasIpv6 ? '[::1]' : '127.0.0.1';

describe('validation of --port and --env', () => {
  it.each([
    [['run', '--port', '0'], '--port 0: expected a number from 1 to 65535'],
    [['try', '--port', '2379', '--jobs', '2'], 'only one cluster can listen on the port'],
    [['run', '--port', '2379', '--kubernetes'], '--port only applies to etcd clients'],
    [['try', '--env', 'A={url}', '--kubernetes'], '--env only applies to etcd clients'],
    [['run', '--env', 'ETCD'], 'expected NAME=TEMPLATE'],
    [['run', '--env', 'MY-ETCD={url}'], 'only letters, digits and _'],
    [['try', '--env', 'A={hostname}'], '{hostname} is not a placeholder'],
  ])('rejects %j as a usage error', async (args, text) => {
    const { code, stderr } = await runInProcess([...args, '--', 'true'], { home });

    expect([code, stderr]).toEqual([2, expect.stringContaining(text)]);
  });

  it.each([
    ['run', '127.0.0.1'],
    ['try', hasIpv6 ? '::1' : '127.0.0.1'],
    ['up', '0.0.0.0'],
  ])(
    'fails `corral %s` if the port is in use on %s, without connecting to it',
    async (subcommand, host) => {
      const listener = await occupyPort(host);
      const command = subcommand === 'up' ? [] : ['--', 'echo', 'ran'];
      const args = [subcommand, '--port', String(listener.port), ...command];
      const { code, stdout, stderr } = await runAsSubprocess(args, { home });

      expect(stderr.replace(/\s+/g, ' ')).toMatch(
        /is in use by .* your own etcd, and test suites delete keys/,
      );
      expect(code).not.toBe(0);
      expect([stdout, listener.connections, Cluster.list(home)]).toEqual(['', 0, []]);
    },
  );
});

it('lets a client reconnect to the --port address after the leader is killed', async () => {
  const port = await findFreePort();
  const command = writeSuite(
    home,
    'one-address',
    `assert.deepEqual(JSON.parse(env.APP_ETCD), { host: '127.0.0.1', port: ${port}, all: env.ETCD_ENDPOINTS });
    const { members } = await post(env.APP_ETCD_URL, 'cluster/member/list', {});
    assert.deepEqual(members.flatMap((member) => member.clientURLs).sort(), env.ETCD_ENDPOINTS.split(',').sort());
    const body = JSON.stringify({ create_request: { key: btoa('a') } });
    const watch = await fetch(env.APP_ETCD_URL + '/v3/watch', { method: 'POST', body });
    const fault = spawn('${process.execPath}', ['${join(import.meta.dirname, '../../bin/corral.js')}', 'fault', 'kill', 'leader']);
    await Promise.all([assert.rejects(watch.text()), once(fault, 'exit')]);
    await until(() => put('http://${otherHost}:${port}', 'a'));
    process.exit(3);`,
  );
  const envArgs = [
    '--env',
    'APP_ETCD={"host":"{host}","port":{port},"all":"{urls}"}',
    '--env',
    'APP_ETCD_URL={url}',
  ];
  const { code, stderr } = await corral(
    'run',
    '--port',
    String(port),
    ...envArgs,
    '--',
    ...command,
  );

  expect([code, stderr]).toEqual([
    3,
    expect.stringContaining(`--port ${port} --env 'APP_ETCD={"host"`),
  ]);
});

it('serves TLS on --port with `corral run --tls`, and keeps the GOFLAGS from the Go env file', async () => {
  const port = await findFreePort();
  mkdirSync(join(home, 'go'));
  writeFileSync(join(home, 'go', 'env'), 'GOFLAGS=-tags=integration\n');
  const script = `curl -sf --cacert "$ETCD_CACERT" https://localhost:${port}/version; echo " $APP_ETCD $GOFLAGS"`;
  const options = ['--central', '1', '--tls', '--port', String(port), '--env', 'APP_ETCD={url}'];
  const environment = { GOENV: join(home, 'go', 'env'), GOFLAGS: '' };
  const { stdout } = await runInProcess(['run', ...options, '--', 'sh', '-c', script], {
    home,
    environment,
  });

  expect(stdout).toContain('{"etcdserver":');
  expect(stdout).toContain(` https://127.0.0.1:${port} -tags=integration -count=1\n`);
});

it('injects faults during `corral try` into requests to the `{url}` address of --env', async () => {
  const log = join(home, 'errors');
  const command = writeSuite(
    home,
    'retries',
    `const errors = [];
    await until(() => put(env.APP_ETCD, 'a').catch((error) => {
      errors.push(error.cause?.code);
      throw error;
    }));
    appendFileSync('${log}', errors.slice(0, 2).join(' ') + '\\n');
    const { members } = await post(env.APP_ETCD, 'cluster/member/list', {});
    assert.deepEqual(members.flatMap((member) => member.clientURLs).sort(), env.ETCD_ENDPOINTS.split(',').sort());`,
  );
  const ids = ['#1=late-start', 'Put a#1=leader-killed'];
  const options = [
    '-o',
    'json',
    '--jobs',
    '1',
    '--env',
    'APP_ETCD={url}',
    ...ids.flatMap((id) => ['--only', id]),
  ];
  const { stdout } = await corral('try', ...options, '--', ...command);

  expect((JSON.parse(stdout) as TryReport).survived).toMatchObject(ids.map((id) => ({ id })));
  expect(readFileSync(log, 'utf8')).toContain('ECONNRESET ECONNREFUSED\n');
});

it('forwards the port of `corral up --port` to a live member after a pause or a cluster restart', async () => {
  const port = await findFreePort();
  const url = `http://127.0.0.1:${port}`;
  const memberName = async (): Promise<string> => {
    const response = await fetch(`${url}/v2/stats/self`, { headers: { connection: 'close' } });
    return ((await response.json()) as { name: string }).name;
  };
  onTestFinished(async () => {
    await corral('down', 'fixed', '--yes');
  });
  // The long timeout keeps a busy host from replacing the leader before the test pauses it.
  const flags = ['--workers', '0', '--set', 'election-timeout=5000'];
  const up = await corral('up', 'fixed', ...flags, '--port', String(port));
  expect(up.stdout).toContain(`localhost:${port}`);

  const firstMember = await memberName();
  const cluster = Cluster.attach(home, 'fixed');
  await cluster.pause('leader');
  expect(await memberName()).not.toBe(firstMember);
  await cluster.heal();

  await cluster.stop();
  await expect(memberName()).rejects.toThrow();
  await cluster.start();
  expect(await memberName()).not.toBe('');
  expect((await cluster.status()).ports).toEqual([port]);
});

describe('corral run --fault', () => {
  const runArgs = ['run', '--central', '1', '--fault', 'slow client:n1 --delay 1ms @0s', '--'];

  it('warns early and again at the end if the tests never connect', async () => {
    const { stderr } = await runAsSubprocess([...runArgs, 'sleep', '600'], {
      home,
      onOutput: (text, kill) => {
        if (text.includes('in the first 5 s')) kill('SIGTERM');
      },
    });

    expect(stderr).toMatch(
      /in the first 5 s\.\n[^]*--port[^]*--env[^]*an embedded etcd or a container/,
    );
    expect(stderr).toContain('corral: no request reached the cluster.\n');
  });

  it.each([
    ['the cluster URL', 'curl -sf "$CORRAL_URL/version"'],
    ['corral etcdctl', `${join(import.meta.dirname, '../../bin/corral')} etcdctl get a`],
  ])('does not warn when tests use %s', async (_, script) => {
    const { stderr } = await corral(...runArgs, 'sh', '-c', `${script} && exit 3`);

    expect(stderr).toContain('exited with 3');
    expect(stderr).not.toContain('no request reached');
  });
});
