// A worker's proxy looks like a member to its clients. It hides the loss of a member wherever that is
// safe, and follows the membership of the cluster. The tests also judge a proxy from CORRAL_REPLACE, so each one
// either holds for any correct proxy, or names the extra that it needs.
import { RecordedWatch, connectGrpc, failoverTest, getClientUrl, repeatSetUp } from 'corral/vitest';
import type { Cluster, TestSpec } from 'corral/vitest';
import { describe, vi } from 'vitest';
import { stableLeader } from '../../support/stable-leader.js';
import { expectValue } from './support/assertions.js';

// The default intervals are 5 s and 30 s.
const text = `#cloud-config
coreos:
  etcd2:
    discovery: DISCOVERY_URL
    listen-client-urls: http://$private_ipv4:2379
    proxy: on
    proxy-failure-wait: 1000
    proxy-refresh-interval: 1000
`;
// With a real etcd, workers run etcd's TCP gateway instead of this proxy.
const spec: TestSpec = {
  store: 'corral',
  workers: 1,
  cloudConfigs: { worker: { file: 'worker.yaml', text } },
};
const stableSpec: TestSpec = { ...spec, set: stableLeader };
const test = failoverTest
  .extend('spec', stableSpec)
  /** The URL of the worker w1, once its proxy uses all three members. */
  .extend('proxy', async ({ cluster }) => {
    const url = await getClientUrl(cluster, 'w1');
    await waitForEndpoints(url, 3);
    return url;
  });
const v2Test = test.extend('apis', ['v2']);
const v3Test = test.extend('apis', ['v3']);
/** Has the default election timeout, for tests in which the leader fails. */
const electionTest = test.extend('spec', spec);

const isReplaced = /\bproxy=/.test(process.env['CORRAL_REPLACE'] ?? '');
/** etcd's proxy moves to another member at each refresh, and would escape the cut. */
const lostResponseTest = test.extend('spec', {
  ...stableSpec,
  ...(isReplaced && { set: { ...stableLeader, 'proxy-refresh-interval': 30_000 } }),
});
const fullDiskTest = electionTest.extend('extras', { proxy: 'avoiding a full disk' });

/** Longer than the timeouts of the members and of Corral's proxy. */
const responseTimeoutMs = 40_000;
/** Corral's proxy rotates through the members, so this many requests reach each of them twice. */
const requestCount = 6;

const writes = [
  { name: 'v2 PUT', api: 'v2', send: (url, key) => sendForm('PUT', `${url}/v2/keys${key}`) },
  { name: 'v2 POST', api: 'v2', send: (url, key) => sendForm('POST', `${url}/v2/keys${key}`) },
  { name: 'v3 put', api: 'v3', send: (url, key) => sendJson(`${url}/v3/kv/put`, toMessage(key)) },
  {
    name: 'v3 transaction',
    api: 'v3',
    send: (url, key) => sendJson(`${url}/v3/kv/txn`, { success: [{ requestPut: toMessage(key) }] }),
  },
] as const satisfies readonly {
  name: string;
  api: string;
  send: (url: string, key: string) => Promise<number>;
}[];

describe.concurrent('a proxy', () => {
  for (const { name, api, send } of writes) {
    lostResponseTest.extend('apis', [api])(
      `does not repeat a ${name} whose response is lost`,
      async ({ cluster, proxy, expect }) => {
        // On a slow host, the proxy may notice the cut and avoid the member.
        await repeatSetUp('the response to an applied write to be lost', async (attempt) => {
          await cluster.heal();
          await waitForEndpoints(proxy, 3);
          const directory = `/once-${attempt}`;
          const { leader, followers } = await cluster.waitFor.roles();
          const inUse = await repeat(() => findRespondingNode(cluster, proxy));
          const member = followers.find((follower) => inUse.includes(follower)) ?? leader;
          // The writes need open connections, because a cut link accepts no new ones.
          await Promise.all(
            Array.from({ length: 3 * requestCount }, () => send(proxy, '/warm-up')),
          );
          using watch = await RecordedWatch.open(cluster, leader, { api, directory });

          // Another proxy may keep no idle connections, so its responses are delayed instead.
          if (isReplaced) await cluster.slow(member, 'w1', { delayMs: 3_000 });
          else await cluster.partition(member, 'w1', { oneWay: true });
          const sentKeys = ['a', 'b', 'c'];
          let haveResponses = false;
          const statuses = Promise.all(
            sentKeys.map((key) => send(proxy, `${directory}/${key}`)),
          ).finally(() => (haveResponses = true));
          await expect
            .poll(() => watch.events.length >= 3 || haveResponses, {
              message: 'writes through w1 were neither applied nor answered',
            })
            .toBe(true);
          const appliedBeforeReset = watch.events.map(({ key }) => key[0]);
          // If the reset does not cross the cut, the proxy gives up after its own timeout.
          await cluster.resetConnections('w1', member);

          const results = await statuses;
          const leaderUrl = await getClientUrl(cluster, leader);
          await expect
            .poll(() => send(leaderUrl, `${directory}/marker`), {
              message: `${leader} accepts no write after the cut`,
            })
            .toBeLessThan(300);
          const keys = (): string[] => watch.events.map(({ key }) => key.replace(/\/.*/, ''));
          await expect
            .poll(keys, { message: `the watch at ${leader} missed a write` })
            .toContain('marker');
          const applied = keys().filter((key) => key !== 'marker');
          expect(
            applied,
            `a write through w1 was applied twice when ${member}'s response was lost`,
          ).toEqual([...new Set(applied)]);
          const acknowledged = sentKeys.filter((_, i) => (results[i] ?? 0) < 300);
          expect(applied, `${leader} lacks a write that w1 acknowledged`).toEqual(
            expect.arrayContaining(acknowledged),
          );
          const errors = results.filter(
            (status, i) => status >= 300 && appliedBeforeReset.includes(sentKeys[i]),
          );
          expect(errors, 'w1 did not respond with 502 to a write whose outcome is unknown').toEqual(
            errors.map(() => 502),
          );
          // Corral's proxy rotates, so only one of the writes goes to that member.
          return isReplaced ? errors.length > 0 : errors.length === 1 && acknowledged.length === 2;
        });
      },
    );
  }

  test('reads what any node wrote, and writes what any node reads', async ({ client }) => {
    const nodes = ['n1', 'n2', 'n3', 'w1'];
    for (const writer of nodes) {
      await client.via(writer).put('writer', writer);
      for (const reader of nodes) await expectValue(client, reader, 'writer', writer);
    }
  });

  v2Test('passes statuses, headers and bodies through', async ({ cluster, proxy, expect }) => {
    const member = await getClientUrl(cluster, 'n1');
    const value = `grün & 100% ${'x'.repeat(500_000)}`;
    const put = (query: string) =>
      request(`${proxy}/v2/keys/a%20b${query}`, {
        method: 'PUT',
        body: new URLSearchParams({ value }),
      });

    const created = await put('?prevExist=false');
    expect(created.status, 'w1 changed the status of a write').toBe(201);
    const { node } = JSON.parse(created.body) as { node: { modifiedIndex: number } };
    expect(node, 'w1 changed the key or the value of a write').toMatchObject({
      key: '/a b',
      value,
    });
    expect(created.headers['x-etcd-index'], 'w1 did not pass X-Etcd-Index through').toBe(
      String(node.modifiedIndex),
    );
    expect(
      await put('?prevExist=false'),
      'w1 changed the status of a failed condition',
    ).toMatchObject({ status: 412 });
    await cluster.waitFor.converged({ api: 'v2' });

    // Concurrent reads without a query share a connection, on which their responses must not be mixed up.
    const paths = ['a%20b', 'missing', '', 'a%20b?quorum=true', 'a%20b/child', '?recursive=bad'];
    const readAll = (url: string): Promise<unknown> =>
      Promise.all(paths.map((path) => request(`${url}/v2/keys/${path}`)));
    expect(await readAll(proxy), 'w1 and n1 respond differently to the same reads').toEqual(
      await readAll(member),
    );
    const deleted = await request(`${proxy}/v2/keys/a%20b`, { method: 'DELETE' });
    expect(JSON.parse(deleted.body), 'w1 changed the response to a deletion').toMatchObject({
      action: 'delete',
      prevNode: { value },
    });
  });

  v2Test('keeps an idle long poll open', async ({ cluster, proxy, expect }) => {
    await using v2 = await cluster.client({ role: 'central' });
    // The key expires after the timeout of Corral's proxy for reads, which is 5 s.
    const { node } = await v2.keys.set('/timer', '', { ttl: 6 });

    const response = await request(
      `${proxy}/v2/keys/timer?wait=true&waitIndex=${node.modifiedIndex + 1}`,
    );

    expect(response.body, 'an idle watch through w1 missed its event').toContain('"expire"');
  });

  v2Test.extend('extras', { proxy: 'streaming responses' })(
    'keeps idle watches open beyond its request timeouts',
    async ({ cluster, proxy, expect }) => {
      const longPoll = await fetch(`${proxy}/v2/keys/idle/key?wait=true`);
      using stream = await RecordedWatch.open(cluster, 'w1', { api: 'v2', directory: '/idle' });
      await using v2 = await cluster.client({ role: 'central' });

      await v2.keys.set('/idle/timer', '', { ttl: 6 });
      await stream.waitForEvent({ type: 'expire' });
      await v2.keys.set('/idle/key', 'late');

      expect(await longPoll.json(), 'an idle watch through w1 missed its event').toMatchObject({
        node: { value: 'late' },
      });
      await stream.waitForEvent('late');
    },
  );

  v2Test(
    'skips a dead member, and uses it again when it is back',
    async ({ cluster, proxy, expect }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      const [dead, other] = followers;
      const url = `${proxy}/v2/keys/color`;
      await sendForm('PUT', url);

      await cluster.kill(dead);
      // A write that was not sent is safe to send to the next member.
      expect(
        await repeat(() => sendForm('PUT', url)),
        `w1 failed writes instead of skipping the dead ${dead}`,
      ).toEqual([200]);

      await cluster.heal();
      await cluster.refuse('w1', [leader, other]);
      await expect
        .poll(() => sendForm('PUT', url), {
          message: `w1 does not use ${dead} again after its return`,
        })
        .toBe(200);
      await cluster.refuse('w1', dead);
      expect(
        await sendForm('PUT', url),
        'w1 reported no gateway error although it reaches no member',
      ).toBeGreaterThanOrEqual(502);
      await cluster.heal();
      await expect
        .poll(() => sendForm('PUT', url), {
          message: 'w1 fails writes after its links were healed',
        })
        .toBe(200);
    },
  );

  v2Test.extend('extras', { proxy: 'a timeout for reads' })(
    'retries a read that a frozen member does not answer',
    async ({ cluster, proxy, expect }) => {
      const { followers } = await cluster.waitFor.roles();
      const read = async (): Promise<number> =>
        (await request(`${proxy}/v2/keys/?sorted=true`)).status;
      await repeat(read);

      await cluster.pause(followers[0]);

      expect(
        await Promise.all([read(), read(), read()]),
        `w1 did not retry a read that the frozen ${followers[0]} left unanswered`,
      ).toEqual([200, 200, 200]);
    },
  );

  v3Test.extend('extras', { proxy: 'round robin' })(
    'connects gRPC clients to a member that is alive',
    async ({ cluster, proxy, expect }) => {
      const { followers } = await cluster.waitFor.roles();
      const findMember = async (): Promise<bigint | undefined> => {
        using connection = await connectGrpc(cluster, 'w1');
        return (await connection.call('range', { key: 'a', serializable: true })).header?.memberId;
      };
      // On a reused cluster, the proxy may still avoid a member after the previous test's fault.
      await expect
        .poll(() => repeat(findMember), {
          message: 'w1 does not spread gRPC clients over all members',
        })
        .toHaveLength(3);

      await cluster.kill(followers[0]);

      expect(
        await repeat(findMember),
        `w1 does not use both survivors of ${followers[0]} for gRPC`,
      ).toHaveLength(2);
      expect(
        await repeat(() => sendJson(`${proxy}/v3/kv/range`, toMessage('a'))),
        `w1 failed reads instead of skipping the dead ${followers[0]}`,
      ).toEqual([200]);
    },
  );

  for (const api of ['v2', 'v3'] as const) {
    electionTest.extend('apis', [api]).extend('extras', { proxy: 'round robin' })(
      `ends the ${api} watches of a dead leader, and serves the others`,
      async ({ cluster, client, startWorkload, proxy, expect }) => {
        // The proxy rotates, so each member gets one of three watches, unless a slow one is skipped.
        await repeatSetUp("only the leader's watch to end", async (attempt) => {
          await cluster.heal();
          await waitForEndpoints(proxy, 3);
          const { leader } = await cluster.waitFor.roles();
          const options = { api, directory: client.directory };
          using first = await RecordedWatch.open(cluster, 'w1', options);
          using second = await RecordedWatch.open(cluster, 'w1', options);
          using third = await RecordedWatch.open(cluster, 'w1', options);
          const countWatches = (state: string): number =>
            [first, second, third].filter(
              (w) => (w.endReason ? 'ended' : w.values.at(-1)) === state,
            ).length;
          const workload = await startWorkload({ through: ['w1'], watchers: 2, rate: 60 });
          await workload.progress(20, 30_000);

          await cluster.kill(leader);
          await cluster.waitFor.leader({ not: leader });
          const value = `green-${attempt}`;
          await client.via('w1').put('color', value);

          const message = `a watch through w1 neither ended nor continued after ${leader} died`;
          await expect.poll(() => countWatches('ended') + countWatches(value), { message }).toBe(3);
          await workload.progress(20, 30_000);
          // Its requests would disturb the rotation in another attempt.
          await workload.halt();
          return countWatches('ended') === 1;
        });
      },
    );
  }

  for (const [api, role] of [
    ['v2', 'leader'],
    ['v3', 'follower'],
  ] as const) {
    fullDiskTest.extend('apis', [api])(
      `keeps ${api} clients away from a ${role} with a full disk, until it has space`,
      async ({ cluster, client, proxy, expect }) => {
        await expect
          .poll(() => listRespondingMembers(proxy), { message: 'w1 does not use all members' })
          .toHaveLength(3);
        const { leader, followers } = await cluster.waitFor.roles();
        const [full, ...others] =
          role === 'leader' ? [leader, ...followers] : [...followers, leader];
        const options = { api, directory: client.directory };
        using first = await RecordedWatch.open(cluster, 'w1', options);
        using second = await RecordedWatch.open(cluster, 'w1', options);
        using third = await RecordedWatch.open(cluster, 'w1', options);

        await cluster.fillDisk(full);
        // A member notices a full disk at its next write.
        await client.via(others[0], { timeoutMs: 1_000 }).put('color', 'red');
        await cluster.waitFor.leader({ not: full });
        await expect
          .poll(() => listRespondingMembers(proxy), {
            message: `w1 does not avoid just ${full}, whose disk is full`,
          })
          .toHaveLength(2);
        for (const node of others) await client.via(node).put('color', 'green');

        for (const [i, { name, send }] of writes.filter((write) => write.api === api).entries()) {
          const statuses = await repeat(() => send(proxy, `/full-${i}`));
          expect(
            Math.max(...statuses),
            `w1 failed a ${name} while only the disk of ${full} was full`,
          ).toBeLessThan(300);
        }
        const isStuck = (watch: RecordedWatch): boolean =>
          watch.endReason === undefined && !watch.values.includes('green');
        await expect
          .poll(() => [first, second, third].filter(isStuck).length, {
            message: `a watch through w1 is stuck at ${full}, whose disk is full`,
          })
          .toBe(0);

        await cluster.heal();
        await expect
          .poll(() => listRespondingMembers(proxy), {
            message: `w1 does not use ${full} again now that it has space`,
          })
          .toHaveLength(3);
      },
    );
  }

  fullDiskTest.extend('apis', ['v3'])(
    "passes on the members' error when every disk is full",
    async ({ cluster, proxy, expect }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      await expect
        .poll(() => sendJson(`${proxy}/v3/kv/put`, toMessage('a')), {
          message: 'w1 fails writes before any fault',
        })
        .toBe(200);
      await cluster.fillDisk([leader, ...followers]);
      const put = async (): Promise<string> => {
        const body = JSON.stringify(toMessage('a'));
        // The write that reveals the full disks waits until its timeout.
        const request = { method: 'POST', body, signal: AbortSignal.timeout(1_000) };
        return fetch(`${proxy}/v3/kv/put`, request).then((response) => response.text(), String);
      };
      const error = { code: 14, message: 'etcdserver: the disk of this member is full' };

      await expect
        .poll(() => repeat(put), { message: 'w1 hides that all disks are full from JSON clients' })
        .toEqual([expect.stringContaining(error.message)]);

      using connection = await connectGrpc(cluster, 'w1');
      expect(
        await connection.call('put', { key: 'a' }).catch((reason: unknown) => reason),
        'w1 hides that all disks are full from gRPC clients',
      ).toMatchObject(error);
      await cluster.heal();
      await cluster.waitFor.healthy();
    },
  );

  electionTest(
    'follows membership changes, and remembers them across its restart',
    async ({ cluster, client, startWorkload, proxy }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      const added = await cluster.addNode('central');
      await waitForEndpoints(proxy, 4);

      // The worker was configured with the original members, which are now out of its reach.
      await cluster.kill('w1');
      await cluster.refuse('w1', [leader, ...followers]);
      await cluster.act('w1', 'start');
      await client.via('w1').put('color', 'green');
      await expectValue(client, added, 'color', 'green');

      await cluster.heal();
      await waitForEndpoints(proxy, 4);
      await cluster.removeNode(followers[0]);
      // No request has failed at the removed member, so only a new member list can shorten the list.
      await waitForEndpoints(proxy, 3);
      await expectValue(client, 'w1', 'color', 'green');

      const workload = await startWorkload({ through: ['w1'], rate: 30 });
      await workload.progress(10, 30_000);
      await cluster.removeNode(leader);
      await workload.progress(20, 30_000);
    },
  );
});

/** Waits until the proxy sends requests to `count` members. */
async function waitForEndpoints(proxy: string, count: number): Promise<void> {
  const url = `${proxy}/v2/config/local/proxy`;
  const check = async (): Promise<boolean> => {
    const { status, body } = await request(url);
    if (status === 404) return false;
    const { endpoints } = JSON.parse(body) as { endpoints: string[] };
    if (endpoints.length === count) return true;
    throw new Error(`the proxy on w1 uses [${endpoints.join(', ')}] instead of ${count} members`);
  };
  if (!(await vi.waitFor(check, { timeout: 30_000 })))
    throw new Error(`a proxy must list its members' client URLs as {"endpoints":[...]} at ${url}`);
}

/** The query keeps Corral's proxy from preferring one member. */
async function findRespondingNode(cluster: Cluster, proxy: string): Promise<string | undefined> {
  const { body } = await request(`${proxy}/v2/stats/self?any`);
  const { nodes } = await cluster.status({ units: false });
  return nodes.find(({ memberId }) => body.includes(`"id":"${memberId}"`))?.name;
}

/** The IDs of the members that respond to a series of requests through the proxy. */
function listRespondingMembers(proxy: string): Promise<readonly string[]> {
  return repeat(async () => {
    const response = await fetch(`${proxy}/debug/member`);
    return ((await response.json()) as { id: string }).id;
  });
}

/** Sends one request after another, and returns the distinct results. */
async function repeat<T>(send: () => Promise<T>): Promise<readonly T[]> {
  const results = new Set<T>();
  for (let i = 0; i < requestCount; i++) results.add(await send());
  return [...results];
}

async function sendForm(method: 'PUT' | 'POST', url: string): Promise<number> {
  const body = new URLSearchParams({ value: 'red' });
  return (await request(url, { method, body })).status;
}

async function sendJson(url: string, message: object): Promise<number> {
  const body = JSON.stringify(message);
  return (await request(url, { method: 'POST', body })).status;
}

function toMessage(key: string): object {
  return { key: btoa(key) };
}

async function request(url: string, options: RequestInit = {}) {
  try {
    const response = await fetch(url, {
      ...options,
      signal: AbortSignal.timeout(responseTimeoutMs),
    });
    const names = ['content-type', 'x-etcd-cluster-id', 'x-etcd-index'];
    const headers = Object.fromEntries(names.map((name) => [name, response.headers.get(name)]));
    return { status: response.status, headers, body: await response.text() };
  } catch (cause) {
    const message = `a proxy must respond, if only with 502, but ${options.method ?? 'GET'} ${url} got no response`;
    throw new Error(message, { cause });
  }
}
