// Tests that Corral starts none of the user's programs while they could reach the user's own etcd on localhost.
// Each test has a network namespace of its own, with a fake of that etcd.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, launcher, runAsSubprocess } from '../run-cli.js';

const isolate = ['-rn', 'sh', '-c', 'ip link set lo up && exec "$@"', '-'];
const works = (...args: readonly string[]): boolean =>
  spawnSync('unshare', [...isolate, ...args]).status === 0;
const canIsolate = works('nsenter', '--version');
const hasIpv6 = works('grep', '-q', 'lo', '/proc/net/if_inet6');
if (!canIsolate || !hasIpv6)
  reportNotTested(
    "the host's etcd is not fully tested here: it needs a network namespace and IPv6",
  );

/** Listens on the host and port in each line of its input, and confirms that. It also reports each connection. */
const fakeEtcd = `
const server = () => net.createServer((socket) => { console.log('connection'); socket.destroy(); });
readline.createInterface(process.stdin).on('close', process.exit).on('line', (line) =>
  server().listen(JSON.parse(line), () => console.log('listening')));
console.log('ready');`;

const wipe = 'curl -s -XDELETE http://127.0.0.1:2379/v2/keys/';
const put = 'curl -sSf -XPUT "$CORRAL_URL/v2/keys/a" -dvalue=1';
const service = `[Service]\nType=oneshot\nExecStart=-/usr/bin/${wipe}\n`;
const small = ['--central', '1'];
const refusal = /E_PORT_TAKEN .*listens on .*--allow-host-etcd/s;

async function createHost() {
  const home = createTempHome(onTestFinished);
  const fake = spawn('unshare', [...isolate, process.execPath, '-e', fakeEtcd]);
  onTestFinished(() => void fake.kill());
  await once(fake.stdout, 'data');
  let output = '';
  fake.stdout.on('data', (data: Buffer) => (output += data.toString()));
  const namespaces = [`--target=${fake.pid}`, '--user', '--net', '--preserve-credentials'];
  const command = ['nsenter', ...namespaces, launcher];
  const corral = (...args: readonly string[]) => runAsSubprocess(args, { home, command });
  onTestFinished(async () => {
    await corral('down', '--if-exists');
  });
  const file = join(home, 'worker.yaml');
  const units = [{ name: 'wipe.service', command: 'start', content: service }];
  writeFileSync(file, `#cloud-config\n${JSON.stringify({ coreos: { units } })}\n`);
  return {
    home,
    corral,
    file,
    wasReached: () => output.includes('connection'),
    startEtcd: async (host = '127.0.0.1', port = 2379) => {
      fake.stdin.write(`${JSON.stringify({ host, port })}\n`);
      await once(fake.stdout, 'data');
    },
    /** Returns a shell command that blocks until `release` is called, and a function that waits for it to start. */
    createPause: () => {
      const [started, released] = [join(home, 'started'), join(home, 'released')];
      return {
        script: `touch ${started}; until [ -e ${released} ]; do sleep 0.05; done`,
        reached: () => expect.poll(() => existsSync(started), { timeout: 60_000 }).toBe(true),
        release: () => writeFileSync(released, ''),
      };
    },
  };
}

describe.runIf(canIsolate)('corral try and corral run', () => {
  it.each([
    ['try', '127.0.0.1', 2379],
    ['run', hasIpv6 ? '::1' : '127.0.0.1', 2379],
    ['try', '0.0.0.0', 4001],
  ])('%s does not start the command beside a server on %s, port %i', async (name, ...address) => {
    const { home, corral, startEtcd } = await createHost();
    await startEtcd(...address);

    const { code, stderr } = await corral(name, ...small, '--', 'touch', join(home, 'ran'));

    expect([code, stderr]).toEqual([5, expect.stringMatching(refusal)]);
    expect(existsSync(join(home, 'ran'))).toBe(false);
  });

  it.each([[['try', '--jobs', '1']], [['run', '--repeat', '2']]])(
    '%j starts no further run once a server has appeared',
    async (args) => {
      const { corral, startEtcd, wasReached, createPause } = await createHost();
      const pause = createPause();
      const script = `${wipe}; ${put}; ${pause.script}`;

      const result = corral(...args, ...small, '--', 'sh', '-c', script);
      await pause.reached();
      await startEtcd();
      pause.release();

      const { code, stderr } = await result;
      expect([code, stderr, wasReached()]).toEqual([5, expect.stringMatching(refusal), false]);
    },
  );

  it('runs the command with --allow-host-etcd, and repeats the flag in its advice', async () => {
    const { corral, startEtcd } = await createHost();
    await startEtcd();

    const { code, stderr } = await corral('run', ...small, '--allow-host-etcd', '--', 'false');

    expect([code, stderr]).toEqual([1, expect.stringMatching(/Reproduce: .*--allow-host-etcd/)]);
  });

  it.each([
    ['a search', ['try', '--port', '2379', '--only', 'PUT /v2/keys/a#1=refused'], 'true'],
    ['another run', ['run', '--port', '2379'], 'true'],
    [
      'an etcd that other tests have started',
      ['run', '--port', '22379'],
      'etcd --data-dir "$CORRAL_HOME/data" & until curl -s localhost:2379/version; do sleep 0.1; done',
    ],
  ])('runs the command while %s holds port 2379', async (_, args, setup) => {
    const { corral, createPause } = await createHost();
    const pause = createPause();
    const script = `${setup}; ${pause.script}; ${put} || ${put}`;
    const other = corral(...args, ...small, '--', 'sh', '-c', script);
    await pause.reached();

    const { code, stderr } = await corral('run', ...small, '--', 'sh', '-c', put);
    pause.release();

    expect([code, (await other).code], stderr).toEqual([0, 0]);
  });

  it('protects a cluster from `corral up --port 2379`, whose own units may use that port', async () => {
    const { corral, file } = await createHost();
    const options = ['--workers', '1', '--port', '2379', '--cloud-config', `worker=${file}`];
    const up = await corral('up', '--runtime', 'process', ...small, ...options, '--strict');

    const { code, stderr } = await corral('run', ...small, '--', 'true');

    expect([up.code, up.stderr]).toEqual([0, expect.not.stringContaining('refers to the host')]);
    expect([code, stderr]).toEqual([5, expect.stringMatching(refusal)]);
  });
});

describe.runIf(canIsolate)('process nodes', () => {
  const up = ['up', '--runtime', 'process', ...small, '--workers', '1'];

  it("boot a user's unit only with --allow-host-etcd, which the cluster keeps", async () => {
    const { corral, file, startEtcd, wasReached } = await createHost();
    const args = [...up, '--cloud-config', `worker=${file}`];
    await startEtcd();

    const { code, stderr } = await corral(...args);

    expect([code, stderr, wasReached()]).toEqual([5, expect.stringMatching(refusal), false]);
    expect(stderr).toContain('wipe.service on w1');
    expect((await corral(...args, '--allow-host-etcd')).code).toBe(0);
    await corral('stop');
    expect((await corral('start')).code).toBe(0);
    await expect.poll(wasReached).toBe(true);
  });

  it("do not start a user's unit again once a server has appeared", async () => {
    const { corral, file, startEtcd, wasReached } = await createHost();
    await corral(...up, '--cloud-config', `worker=${file}`, '--strict');
    await startEtcd();
    const refused = { code: 5, stderr: expect.stringMatching(refusal) as string };

    expect(await corral('node', 'add')).toMatchObject(refused);
    expect(await corral('node', 'restart', 'w1')).toMatchObject(refused);
    await corral('stop');
    expect(await corral('start')).toMatchObject(refused);
    expect(await corral('up')).toMatchObject(refused);
    expect(wasReached()).toBe(false);
    expect((await corral('up', '--allow-host-etcd')).code).toBe(0);
  });

  it('boot a preset beside a server, but start no fleet unit or changed cloud-config', async () => {
    const { home, corral, file, startEtcd, wasReached } = await createHost();
    writeFileSync(join(home, 'wipe.service'), service);
    await startEtcd();

    const { code, stderr } = await corral(...up, '--preset', 'production', '--strict');
    expect(code, stderr).toBe(0);
    await corral('fleetctl', 'start', join(home, 'wipe.service'));
    await expect
      .poll(async () => (await corral('status', '-o', 'json')).stdout, { timeout: 30_000 })
      .toMatch(/listens on 127.0.0.1:2379/);
    await corral('stop');

    expect((await corral('up', '--cloud-config', `worker=${file}`)).stderr).toMatch(refusal);
    expect(wasReached()).toBe(false);
  });
});
