// Tests the store contents that `EtcdTestEnvironment` reports, and how it holds a test after a fault.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { holdFileVariable } from '@corral/fault-search';
import type { Hold } from '@corral/fault-search';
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
const putV2 = (key: string): string => `curl -sf -XPUT ${proxyUrl}/v2/keys/${key} -d value=%C3%A4`;
const printHoldState = `if [ -e "$${holdFileVariable}" ]; then echo held; else echo free; fi`;
const refusePutA = { name: 'Put a', count: 1, kind: 'refused' } as const;
const endlessHold: Hold = { maxMs: 600_000, until: () => false };
let environment: TestEnvironment;

beforeAll(async () => {
  environment = await openTestEnvironment(home, { central: '3', port: [String(port)] });
});
// A cleanup that `beforeAll` returns would run after the removal of `home`.
afterAll(() => environment.close());

describe('the store after a run', () => {
  it('is empty if the test wrote nothing', async () => {
    expect((await environment.run(shell('true'))).store).toEqual([]);
  });

  it('has the keys of both APIs, with the digests and revisions of their writes', async () => {
    const { store, seen } = await environment.run(
      shell(`${put('\u00ff')}; ${putV2('dir/%C3%A4')}`),
    );

    const requests: readonly EtcdRequestRecord[] = seen;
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
    const { store, seen } = await environment.run({
      ...shell(`${put('a', directUrl)}; ${put('b')}`),
      failure: { name: 'Put b', count: 1, kind: 'leader-killed' },
    });

    expect(seen[0]?.failure).toBe('leader-killed');
    expect(store?.map(({ key }) => key)).toEqual(['a']);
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
    const { store, seen, isHung } = await running;
    const snapshot = JSON.stringify(seen);

    expect([store?.map(({ key }) => key), isHung]).toEqual([['a'], false]);
    expect(seen[1]).toHaveProperty('endedAt');
    expect(seen[1]).not.toHaveProperty('isInterrupted');
    expect((await environment.run(shell(put('b')))).code).toBe(0);
    expect(JSON.stringify(seen)).toBe(snapshot);
  });

  it('is unknown if the test wrote a hidden v2 key', async () => {
    expect(await environment.run(shell(putV2('_hidden')))).toMatchObject({
      code: 0,
      store: undefined,
    });
  });

  it('is unknown if authentication is enabled', async () => {
    const script = [
      post('auth/user/add', { name: 'root', password: 'secret' }),
      post('auth/role/add', { name: 'root' }),
      post('auth/user/grant', { user: 'root', role: 'root' }),
      post('auth/enable', {}),
      // Each member enforces authentication once it has applied the change.
      `for url in $(echo $ETCD_ENDPOINTS | tr , ' '); do while ${post('kv/range', { key: 'YQ==' }, '$url')}; do :; done; done`,
    ].join(' && ');

    expect(await environment.run(shell(script))).toMatchObject({ code: 0, store: undefined });
  });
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
    const {
      store = [],
      seen,
      output,
    } = await environment.run({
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
