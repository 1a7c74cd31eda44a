// Tests the store contents that `EtcdTestEnvironment` reports, and how it holds a test after a fault.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { notObserved, poll, systemClock } from '@corral/kit';
import { holdFileVariable } from '@corral/fault-search';
import type { Hold, StoredKey, TestRun } from '@corral/fault-search';
import { digestValue, findFreePort } from '@corral/fault-proxy';
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { TestEnvironment } from '../../src/temporary-cluster/test-environment.js';
import { createTempHome } from '../temp-home.js';
import { openTestEnvironment, shell } from './support.js';

const home = createTempHome(afterAll);
const port = await findFreePort();
const proxyUrl = `localhost:${port}`;
const directUrl = '$CORRAL_DIRECT_ENDPOINTS';
const post = (path: string, message: object, url = proxyUrl): string =>
  `curl -sf -o /dev/null ${url}/v3/${path} -d '${JSON.stringify(message)}'`;
const put = (key: string, url = proxyUrl): string =>
  post('kv/put', { key: btoa(key), value: btoa('x') }, url);
const putV2 = (key: string): string =>
  `curl -sf -XPUT '${proxyUrl}/v2/keys/${key}' -d value=%C3%A4`;
const printHoldState = `if [ -e "$${holdFileVariable}" ]; then echo held; else echo free; fi`;
const refusePutA = { name: 'Put a', count: 1, kind: 'refused' } as const;
const endlessHold: Hold = { maxMs: 600_000, until: () => false };
let environment: TestEnvironment;

function getKeys({ finalState }: Pick<TestRun, 'finalState'>): readonly StoredKey[] {
  if (finalState?.kind !== 'present') throw new Error(`no final state: ${finalState?.reason}`);
  return finalState.value.keys;
}

const listKeys = (run: Pick<TestRun, 'finalState'>): readonly string[] =>
  getKeys(run).map(({ key }) => key);

beforeAll(async () => {
  environment = await openTestEnvironment(home, { central: '3', port: [String(port)] });
});
// A cleanup that `beforeAll` returns would run after the removal of `home`.
afterAll(() => environment.close());

describe('the store after a run', () => {
  it('is empty if the test wrote nothing', async () => {
    expect(await environment.run(shell('true'))).toMatchObject({
      finalState: { value: { keys: [], gaps: [] } },
    });
  });

  it('has the keys of both APIs, with the digests and revisions of their writes', async () => {
    const run = await environment.run(shell(`${put('\u00ff')}; ${putV2('dir/%C3%A4?ttl=600')}`));

    const store = getKeys(run);
    const requests: readonly EtcdRequestRecord[] = run.seen;
    expect(requests[1]?.writes).toMatchObject([{ ttlMs: 600_000 }]);
    expect(store).toMatchObject([
      { key: '\u00ff', digest: digestValue(Buffer.from('x')) },
      { key: '/v2/keys/dir/\u00c3\u00a4', digest: digestValue(Buffer.from('ä')) },
    ]);
    expect(store).toEqual(
      requests.map(({ writes: [write] = [], revision }) => ({
        key: write?.keys.from,
        digest: write?.digest,
        revision,
      })),
    );
  });

  it('is read from the surviving members after the leader was killed', async () => {
    const { seen, ...run } = await environment.run({
      ...shell(`${put('a', directUrl)}; ${put('b')}`),
      failure: { name: 'Put b', count: 1, kind: 'leader-killed' },
    });

    expect(seen[0]?.failure).toBe('leader-killed');
    expect(listKeys(run)).toEqual(['a']);
  });

  it('is read after an aborted run, whose records stay unchanged afterward', async () => {
    const controller = new AbortController();
    const marker = join(home, 'watching');
    const watch = `curl -sN ${proxyUrl}/v3/watch -d '{"create_request":{"key":"YQ=="}}' -o ${marker}`;
    const running = environment.run({
      ...shell(`${put('a')}; ${watch}`),
      signal: controller.signal,
    });
    await poll(() => Promise.resolve(existsSync(marker) || undefined), {
      clock: systemClock,
      what: 'the watch',
      timeoutMs: 60_000,
    });

    controller.abort();
    const { seen, isHung, ...run } = await running;
    const snapshot = JSON.stringify(seen);

    expect([listKeys(run), isHung]).toEqual([['a'], false]);
    expect(seen[1]).toHaveProperty('endedAt');
    expect(seen[1]).not.toHaveProperty('isInterrupted');
    expect((await environment.run(shell(put('b')))).code).toBe(0);
    expect(JSON.stringify(seen)).toBe(snapshot);
  });

  it('has the hidden v2 keys, which do not outlast the run', async () => {
    const script = `${putV2('_locks/a?prevExist=false')} && ${putV2('locks/_b')}`;

    for (const run of [await environment.run(shell(script)), await environment.run(shell(script))])
      expect([run.code, listKeys(run)]).toEqual([0, ['/v2/keys/_locks/a', '/v2/keys/locks/_b']]);
  });

  it.each([
    [
      'follows from the recorded writes',
      proxyUrl,
      { kind: 'present', value: { keys: [{ key: 'a' }] } },
    ],
    [
      'is unknown after an unrecorded write',
      directUrl,
      notObserved(
        'etcd rejected the read of its keys with "etcdserver: user name is empty", and requests to CORRAL_DIRECT_ENDPOINTS are not recorded',
      ),
    ],
  ])('%s if authentication is enabled', async (_, url, finalState) => {
    const script = [
      put('a', url),
      post('auth/user/add', { name: 'root', password: 'secret' }),
      post('auth/role/add', { name: 'root' }),
      post('auth/user/grant', { user: 'root', role: 'root' }),
      post('auth/enable', {}),
      // Each member enforces authentication once it has applied the change.
      `for url in $(echo $ETCD_ENDPOINTS | tr , ' '); do while ${post('kv/range', { key: 'YQ==' }, '$url')}; do :; done; done`,
    ].join(' && ');

    expect(await environment.run(shell(script))).toMatchObject({
      code: 0,
      finalState,
    });
  });
});

describe('the store of an etcd that the test starts', async () => {
  const [url, peerUrl] = [
    `http://127.0.0.1:${await findFreePort()}`,
    `http://127.0.0.1:${await findFreePort()}`,
  ];
  const dataDir = join(home, 'own-etcd');
  const start = `etcd --data-dir ${dataDir} --listen-client-urls ${url} --advertise-client-urls ${url} \
    --listen-peer-urls ${peerUrl} --initial-advertise-peer-urls ${peerUrl} --initial-cluster default=${peerUrl} &
    pid=$!; until curl -sf ${url}/health; do kill -0 $pid || exit 1; sleep 0.05; done`;
  const stop = `kill -KILL $pid; wait; rm -r ${dataDir}`;

  it('is known after the test has killed that etcd and removed its data', async () => {
    const script = [
      start,
      post('lease/grant', { ID: 7, TTL: 600 }, url),
      post('kv/put', { key: btoa('leased'), lease: 7 }, url),
      put('deleted', url),
      post('kv/deleterange', { key: btoa('deleted') }, url),
      put('in the cluster'),
      stop,
    ];

    const run = await environment.run(shell(script.join('\n')));

    expect(listKeys(run)).toEqual(['in the cluster', 'leased']);
  });

  it('is unknown if the test also starts an etcd that the proxy cannot record', async () => {
    const script = [start, put('a', url), 'etcd --config-file /missing', stop];

    expect((await environment.run(shell(script.join('\n')))).finalState).toEqual(
      notObserved('the test started an etcd whose requests Corral cannot record'),
    );
  });
});

it('reports a WebSocket as an unrecorded stream, but only in its own run', async () => {
  const client = `require('node:http')
    .get('http://${proxyUrl}/v3/watch', { headers: { Connection: 'Upgrade', Upgrade: 'websocket',
      'Sec-WebSocket-Version': '13', 'Sec-WebSocket-Key': '${btoa('0123456789abcdef')}' } })
    .on('upgrade', () => process.exit(0)).on('response', () => process.exit(1));`;

  expect(
    await environment.run({ invocation: { words: [process.execPath, '-e', client] } }),
  ).toMatchObject({
    code: 0,
    unrecordedStream: 'a client used a WebSocket, whose messages are not recorded',
  });
  expect((await environment.run(shell(put('a')))).unrecordedStream).toBeUndefined();
});

describe('a hold', () => {
  it('sets no variable unless it is requested', async () => {
    const { output } = await environment.run(shell(`echo "\${${holdFileVariable}-unset}"`));

    expect(output).toMatchObject([{ text: 'unset' }]);
  });

  it.each([refusePutA, { name: '', count: 1, kind: 'late-start' } as const])(
    'has its file from a $kind fault until the command ends',
    async (failure) => {
      const script = `echo $${holdFileVariable}; ${printHoldState}; ${put('a')}; ${printHoldState}`;
      const { output } = await environment.run({
        ...shell(script),
        failure,
        hold: endlessHold,
      });

      const [file = '', ...states] = output.map(({ text }) => text);
      expect([states, existsSync(file)]).toEqual([['free', 'held'], false]);
    },
  );

  it('delays its request and the direct endpoint until `until` returns true', async () => {
    const waitingMarker = join(home, 'waiting');
    const script = `${put('a')}; ${put('held')} & ${put('direct', directUrl)} &
      until [ -e ${waitingMarker} ]; do sleep 0.01; done; ${put('recovered')}; wait; ${printHoldState}`;
    const { seen, output, ...run } = await environment.run({
      ...shell(script),
      failure: refusePutA,
      hold: {
        ...endlessHold,
        request: { name: 'Put held', count: 1 },
        until(requests) {
          // The connections are those of the three puts so far.
          if (requests.length === 2 && environment.requestsSoFar?.() === 3)
            writeFileSync(waitingMarker, '');
          return requests[2]?.answer === 'taken';
        },
      },
    });

    const store = getKeys(run);
    expect(store).toHaveLength(3);
    expect(store.toSorted((a, b) => a.revision - b.revision)[0]?.key).toBe('recovered');
    expect(seen.map(({ name, failure, problem }) => [name, failure ?? problem])).toEqual([
      ['Put a', 'refused'],
      ['Put held', undefined],
      ['Put recovered', undefined],
    ]);
    expect(output).toMatchObject([{ text: 'free' }]);
  });

  it('ends after `maxMs`', async () => {
    const { output } = await environment.run({
      ...shell(`${put('a')}; ${put('b', directUrl)} && ${printHoldState}`),
      failure: refusePutA,
      hold: { ...endlessHold, maxMs: 100 },
    });

    expect(output).toMatchObject([{ text: 'free' }]);
  });
});
