// Injects disk, power and clock faults, and faults on several nodes, with the built `corral` command.
// Each test checks the effect that a client sees.
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { systemClock } from '@corral/kit';
import { DefaultCluster } from '../../support/default-cluster.js';
import { describeEachRuntime } from '../../support/each-runtime.js';

type KeyResponse = { readonly value?: string; readonly expiration?: string } | undefined;

const hourMs = 3_600_000;
const eventually = { timeout: 60_000, interval: 100 };
/** For checks that start a program, and would otherwise occupy a whole core. */
const slowly = { ...eventually, interval: 1_000 };

describeEachRuntime('faults on %s nodes', { timeout: 240_000 }, (runtime) => {
  let cluster: DefaultCluster;
  const urls = new Map<string, string>();

  beforeAll(async () => {
    cluster = await DefaultCluster.up(runtime, '--workers', '0');
    for (const { name, doorUrls = [] } of (await cluster.status()).nodes)
      urls.set(name, doorUrls[0] ?? '');
  }, 600_000);
  afterEach(() => healAll(), 180_000);
  afterAll(() => cluster[Symbol.asyncDispose](), 180_000);

  const fault = (command: string): Promise<string> =>
    cluster.corral('fault', ...command.split(' '));

  async function healAll(): Promise<void> {
    await fault('heal --all');
    await expect.poll(async () => (await cluster.status()).state, slowly).toBe('healthy');
  }

  /** Resolves with undefined if the member is down, or responds with an error. */
  async function request(node: string, path: string, init?: RequestInit): Promise<KeyResponse> {
    const url = `${urls.get(node) ?? ''}/v2/keys/${path}`;
    const response = await fetch(url, { ...init, signal: AbortSignal.timeout(10_000) }).catch(
      () => undefined,
    );
    return response?.ok === true
      ? ((await response.json()) as { node: KeyResponse }).node
      : undefined;
  }

  const put = (node: string, key: string, fields = {}): Promise<KeyResponse> =>
    request(node, key, { method: 'PUT', body: new URLSearchParams({ value: key, ...fields }) });

  const expectWrite = (node: string, key: string): Promise<void> =>
    expect.poll(() => put(node, key), eventually).toBeDefined();

  const expectKey = (node: string, key: string): Promise<void> =>
    expect
      .poll(() => request(node, `${key}?quorum=true`), eventually)
      .toMatchObject({ value: key });

  async function findLeader(node: string): Promise<string | undefined> {
    const response = await fetch(`${urls.get(node) ?? ''}/v2/members/leader`);
    return response.ok ? ((await response.json()) as { name?: string }).name : undefined;
  }

  it('a slow disk on the leader causes a failover', async () => {
    const output = await fault('disk leader --delay 3s');
    const [, leader] = /the disk of (n\d) \(leader/.exec(output) ?? [];
    expect(leader, output).toBeDefined();
    const follower = leader === 'n1' ? 'n2' : 'n1';

    await expect
      .poll(async () => {
        await put(follower, 'slow-leader');
        return (await findLeader(follower)) ?? leader;
      }, eventually)
      .not.toBe(leader);
  });

  it('slow disks on all members delay a write', async () => {
    await fault('disk all --delay 300ms');
    let elapsedMs = 0;

    await expect
      .poll(async () => {
        const startedAt = systemClock.now();
        const response = await put('n1', 'slow');
        elapsedMs = systemClock.now() - startedAt;
        return response;
      }, eventually)
      .toBeDefined();

    // A busy host can only make the write slower.
    expect(elapsedMs).toBeGreaterThanOrEqual(290);
  });

  it.each([
    ['full', /ENOSPC|disk is full/],
    ['error', /EIO/],
  ])(
    'a member with `disk --%s` saves nothing, even after a restart, until it is healed',
    async (flag, logged) => {
      await fault(`disk n2 --${flag}`);
      await expectWrite('n1', flag);
      await expect.poll(() => cluster.corral('logs', 'n2'), slowly).toMatch(logged);
      await cluster.corral('node', 'restart', 'n2');

      expect(await put('n2', `${flag}-through-n2`)).toBeUndefined();
      const { stdout } = await cluster.run(['corral', 'status']);
      expect(stdout).toMatch(
        /the disk of n2 .*: injected by fault #(\d+)\n +fix: corral fault heal \1\n/,
      );
      expect((await cluster.status()).tolerates).toBe(0);

      await fault('heal n2');
      expect((await cluster.status()).nodes[1]).not.toHaveProperty('disk');
      await expectKey('n2', flag);
    },
  );

  it('a power loss reports its seed, and keeps the acknowledged writes', async () => {
    await expectWrite('n1', 'durable');
    await fault('disk all --delay 1h');
    expect(await put('n1', 'unsynced')).toBeUndefined();

    const output = await fault('power-loss all');

    const [, seed] =
      /lost power, seed (\d+) · unsynced writes on etcd's simulated disk: n\d lost \d+/.exec(
        output,
      ) ?? [];
    expect(seed, output).toBeDefined();
    expect(await cluster.corral('logs', '--events')).toContain(`lost power, seed ${seed ?? ''}`);
    for (const node of urls.keys()) expect(await request(node, 'durable'), node).toBeUndefined();
    await healAll();
    for (const node of urls.keys()) await expectKey(node, 'durable');
  });

  it('a clock fault moves the time that a member reports, also after a restart', async () => {
    /** Any member may be the leader, whose clock sets the expiration of a key. */
    const readOffsetHours = async (): Promise<number> => {
      const { expiration = '' } = (await put('n1', 'clock', { ttl: '60' })) ?? {};
      return Math.round((Date.parse(expiration) - systemClock.wallTime()) / hourMs);
    };
    await fault('clock n1 --offset -1h');
    await fault('clock n2,n3 --offset=-1h');
    await expect.poll(readOffsetHours, eventually).toBe(-1);

    await fault('kill all --for 1ms');
    await expect.poll(readOffsetHours, eventually).toBe(-1);

    await fault('heal all');
    await expect.poll(readOffsetHours, eventually).toBe(0);
  });

  it('warns of a running unit that it misses, but not of a finished one', async () => {
    const script = `cd /etc/systemd/system
printf '[Service]\nExecStart=/bin/sleep 600\n' >app.service
printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n' >done.service
systemctl daemon-reload && systemctl start app.service done.service`;
    await cluster.corral('exec', 'n1', '--', 'sh', '-c', script);

    const { stderr } = await cluster.run('corral fault clock all --offset 1s -q'.split(' '));
    const result: unknown = JSON.parse(await fault('power-loss n1 --no-wait -o json'));

    expect(stderr).toMatch(/^warning: the fault misses app\.service on n1: .*\n$/);
    expect(result).toMatchObject({ reach: { missed: [{ node: 'n1', units: ['app.service'] }] } });
  });

  it('a list of nodes is killed as one fault, and comes back when that is healed', async () => {
    await fault('kill n1,n2');

    expect([await request('n1', ''), await request('n2', '')]).toEqual([undefined, undefined]);
    expect(await request('n3', '')).toBeDefined();
    await fault(`heal ${(await fault('ls -o name')).trim()}`);
    await expectWrite('n1', 'back');
    await expectKey('n2', 'back');
  });
});
