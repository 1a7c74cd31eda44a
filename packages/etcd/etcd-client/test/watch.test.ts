// Tests that a v2 watch delivers every event exactly once and in order while members fail.
import type { ServerResponse } from 'node:http';
import { seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { KeyResponse } from '../src/responses.js';
import { createClient } from './support/clients.js';
import { fakeMember, sendJson } from './support/fakes.js';
import type { FakeMember } from './support/fakes.js';

const setEvent = (index: number): unknown => ({
  action: 'set',
  node: { key: '/a', value: `v${index}`, createdIndex: index, modifiedIndex: index },
});

/**
 * Starts fake members that share one history of changes to /a and serve long polls. A test can set
 * `intercept` to handle a request itself, by returning true.
 */
class FakeStore {
  index = 100;
  oldestIndex = 1;
  readonly #events = new Set<number>();
  readonly #waiting = new Set<{ from: number; response: ServerResponse }>();
  intercept: (response: ServerResponse) => boolean = () => false;

  startMember(): Promise<FakeMember> {
    return fakeMember((response, { path }) => {
      if (this.intercept(response)) return;
      const query = new URL(path, 'http://x').searchParams;
      if (query.get('wait') !== 'true') sendJson(response, 200, setEvent(1), this.index);
      else this.#wait(Number(query.get('waitIndex')), response);
    });
  }

  /** Changes /a and responds to the waiting long polls. */
  change(): void {
    this.index += 1;
    this.#events.add(this.index);
    for (const { from, response } of [...this.#waiting]) {
      if (from <= this.index) response.end(JSON.stringify(setEvent(this.index)));
    }
  }

  /** Ends all long polls without an event, as a member does when it shuts down. */
  endPolls(): void {
    for (const { response } of [...this.#waiting]) response.end();
  }

  /** Simulates writes to other keys. Only the last 1,000 indexes stay in the history. */
  writeOtherKeys(count: number): void {
    this.index += count;
    this.oldestIndex = Math.max(1, this.index - 1_000);
  }

  get pendingPollCount(): number {
    return this.#waiting.size;
  }

  #wait(from: number, response: ServerResponse): void {
    if (from < this.oldestIndex) {
      const cause = `the requested history has been cleared [${this.oldestIndex}/${from}]`;
      const body = { errorCode: 401, message: 'outdated', cause, index: this.index };
      sendJson(response, 400, body, this.index);
      return;
    }
    response.writeHead(200, { 'X-Etcd-Index': this.index });
    response.flushHeaders();
    const pastIndex = [...this.#events].find((index) => index >= from);
    if (pastIndex !== undefined) {
      response.end(JSON.stringify(setEvent(pastIndex)));
      return;
    }
    const entry = { from, response };
    this.#waiting.add(entry);
    response.on('close', () => this.#waiting.delete(entry));
  }
}

const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function waitUntil(condition: () => boolean): Promise<void> {
  while (!condition()) await nextIteration();
}

describe('EtcdClient.watch', () => {
  it('starts at the index after the one that a quorum read returns', async () => {
    const store = new FakeStore();
    store.change();
    const member = await store.startMember();
    const events = createClient([member.url]).watch('/a');

    const next = events.next();
    await waitUntil(() => store.pendingPollCount === 1);
    store.change();

    expect((await next).value).toMatchObject({ node: { value: 'v102' } });
    expect(member.requests.map((request) => request.path)).toEqual([
      '/v2/keys/a?quorum=true',
      '/v2/keys/a?wait=true&waitIndex=102',
    ]);
    await events.return();
  });

  it('replays from a past index and continues with live events', async () => {
    const store = new FakeStore();
    for (let i = 0; i < 3; i += 1) store.change();
    const events = createClient([(await store.startMember()).url]).watch('/a', { waitIndex: 102 });

    const received = [await events.next(), await events.next()];
    const live = events.next();
    await waitUntil(() => store.pendingPollCount === 1);
    store.change();

    expect(
      [...received, await live].map((result) => (result.value as KeyResponse).node.value),
    ).toEqual(['v102', 'v103', 'v104']);
    await events.return();
  });

  it('neither loses nor repeats events under random connection and server faults', async () => {
    const seed = 20_260_731;
    console.log(`watch: seed ${seed}`);
    const prng = seededPrng(seed);
    const store = new FakeStore();
    store.intercept = (response) => {
      const roll = prng.below(10);
      if (roll === 0) response.socket?.resetAndDestroy();
      else if (roll === 1) response.writeHead(503).end('{"message":"proxy: zero endpoints"}');
      else if (roll === 2) {
        response.writeHead(200, { 'Content-Length': 500, 'X-Etcd-Index': store.index });
        response.write('{"action":"set","node":{"key":"/a"');
        setImmediate(() => response.socket?.destroy());
      } else return false;
      return true;
    };
    const members = [
      await store.startMember(),
      await store.startMember(),
      await store.startMember(),
    ];
    const etcd = createClient(members.map((member) => member.url));
    const received: number[] = [];
    const done = (async () => {
      for await (const event of etcd.watch('/a', { waitIndex: 101 })) {
        received.push(event.node.modifiedIndex);
        if (received.length === 150) return;
      }
    })();

    for (let i = 0; i < 150; i += 1) {
      store.change();
      if (prng.below(4) === 0) store.endPolls();
      if (prng.below(6) === 0) members[prng.below(3)]?.dropConnections();
      if (prng.below(3) === 0) await nextIteration();
    }
    await done;

    expect(received).toEqual(Array.from({ length: 150 }, (_, i) => 101 + i));
  });

  it("advances its index on empty polls, so that it never falls behind etcd's history", async () => {
    const store = new FakeStore();
    const member = await store.startMember();
    const events = createClient([member.url]).watch('/a');
    const next = events.next();

    for (let round = 0; round < 3; round += 1) {
      await waitUntil(() => store.pendingPollCount === 1);
      store.writeOtherKeys(900);
      store.endPolls();
      await waitUntil(() => store.pendingPollCount === 0);
    }
    await waitUntil(() => store.pendingPollCount === 1);
    store.change();

    expect((await next).value).toMatchObject({ node: { modifiedIndex: 2_801 } });
    await events.return();
  });

  it('does not skip events after an empty response that may have been truncated', async () => {
    const store = new FakeStore();
    let truncatedCount = 0;
    store.intercept = (response) => {
      if (!response.req.url?.includes('wait=true') || truncatedCount > 0) return false;
      truncatedCount += 1;
      store.change();
      response.useChunkedEncodingByDefault = false;
      response.shouldKeepAlive = false;
      response.removeHeader('Transfer-Encoding');
      response.writeHead(200, { 'X-Etcd-Index': store.index });
      response.flushHeaders();
      response.socket?.end();
      return true;
    };
    const events = createClient([(await store.startMember()).url]).watch('/a');

    const { value } = await events.next();

    expect([truncatedCount, value]).toMatchObject([1, { node: { value: 'v101' } }]);
    await events.return();
  });

  it('fails with error 401 when the requested history has been cleared', async () => {
    const store = new FakeStore();
    store.writeOtherKeys(5_000);
    const events = createClient([(await store.startMember()).url]).watch('/a', { waitIndex: 50 });

    const first = events.next();

    await expect(first).rejects.toMatchObject({ code: 'E_ETCD_API', errorCode: 401, index: 5_100 });
    expect(await events.next()).toEqual({ value: undefined, done: true });
  });

  it('stops on abort without counting it as a failure of the endpoint', async () => {
    const store = new FakeStore();
    const members = [await store.startMember(), await store.startMember()];
    const etcd = createClient(members.map((member) => member.url));
    const controller = new AbortController();
    const next = etcd.watch('/a', { signal: controller.signal }).next();
    await waitUntil(() => store.pendingPollCount === 1);

    controller.abort();

    expect(await next).toEqual({ value: undefined, done: true });
    await waitUntil(() => store.pendingPollCount === 0);
    expect(etcd.endpoints).toEqual(members.map((member) => member.url));
  });

  it('fails with E_NO_ENDPOINT when there are no endpoints', async () => {
    const first = createClient([]).watch('/a', { waitIndex: 5 }).next();

    await expect(first).rejects.toMatchObject({ code: 'E_NO_ENDPOINT' });
  });

  it('rejects a response without an X-Etcd-Index header', async () => {
    const member = await fakeMember((response) => response.end('{}'));

    const first = createClient([member.url]).watch('/a').next();

    await expect(first).rejects.toMatchObject({ code: 'E_BAD_ANSWER' });
  });
});
