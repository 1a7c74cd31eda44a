// Tests that the proxy avoids a member that is still waiting for its first quorum, is frozen or
// has a bad disk, as long as another member is serving.
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { ManualClock, connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MemberConnection } from '../src/connection-pool.js';
import { MemberProber } from '../src/member-prober.js';
import { RawClient } from './support/raw-client.js';
import { sendRequest, startProxyFor, startRawMember, waitUntil } from './support/fixture.js';

const okResponse = (body: string): string =>
  `HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`;

/**
 * Starts a fake member whose probe response reports `serves`. It answers other requests with its
 * name even when it is not serving, so that a misrouted request is visible. While `isSlow` is set, it
 * answers only probes.
 */
async function startProbedMember(name: string, serves: boolean | 'silent', port = 0) {
  const state = { serves, probes: 0, isSlow: false, requests: 0 };
  const probeSockets = new Set<Socket>();
  const respondToProbe = (socket: Socket): string | undefined => {
    state.probes += 1;
    probeSockets.add(socket);
    return state.serves === 'silent'
      ? undefined
      : okResponse(JSON.stringify({ serves: state.serves }));
  };
  const respond = (socket: Socket): void =>
    void socket.on('data', () => {
      state.requests += 1;
      if (!state.isSlow) socket.write(okResponse(name));
    });
  /** Responds to the probe that arrived while the member was silent. */
  const thaw = (): void => {
    state.serves = true;
    [...probeSockets].at(-1)?.write(okResponse(JSON.stringify({ serves: true })));
  };
  return {
    state,
    probeSockets,
    thaw,
    ...(await startRawMember(respond, { port, respondToProbe })),
  };
}

/** Sends four requests in a row, and returns the names of the members that responded. */
async function respondingMembers(
  url: string,
  method = 'PUT',
  path = '/v2/keys/a',
): Promise<string> {
  const names = new Set<string>();
  for (let i = 0; i < 4; i += 1) names.add((await sendRequest(url, path, { method })).text);
  return [...names].sort().join();
}

it('skips a restarted member until a probe shows that it is serving', async () => {
  const [a, b] = [await startProbedMember('a', true), await startProbedMember('b', true)];
  const { url } = await startProxyFor([a.url, b.url]);
  expect(await respondingMembers(url)).toBe('a,b');

  await a.stop();
  const restarted = await startProbedMember('a', false, Number(new URL(a.url).port));

  expect(await respondingMembers(url)).toBe('b');
  expect(await respondingMembers(url, 'POST', '/v3/watch')).toBe('b');
  restarted.state.serves = true;
  await expect.poll(() => respondingMembers(url), { timeout: 10_000 }).toBe('a,b');
  expect([a.state.probes, b.state.probes]).toEqual([1, 1]);
});

it.each([false, 'silent'] as const)(
  'does not send gRPC clients to a member that is not serving (probe: %s)',
  async (serves) => {
    const [a, b] = [await startProbedMember('<a>', serves), await startProbedMember('<b>', true)];
    const { url } = await startProxyFor([a.url, b.url]);

    for (let i = 0; i < 2; i += 1) {
      const client = new RawClient(url);
      client.socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
      expect(await client.readUntil('>')).toContain('<b>');
    }
  },
);

it('forwards to a member that is not serving yet if there is no other', async () => {
  const { url } = await startProxyFor([(await startProbedMember('a', false)).url]);

  expect(await respondingMembers(url)).toBe('a');
});

it('refreshes the member list when a member exits, even without client requests', async () => {
  const clock = new ManualClock();
  const [a, b] = [await startProbedMember('a', true), await startProbedMember('b', true)];
  const urls = [a.url, b.url];
  const { proxy } = await startProxyFor(urls, { clock });
  // Both probes have been answered when only the refresh timer is left.
  await expect
    .poll(() => [a.state.probes, clock.pendingTimers], { timeout: 10_000 })
    .toEqual([1, 1]);

  urls.shift();
  await a.stop();

  // The polls cannot advance the clock as far as the regular refresh.
  const advanceAndList = () => clock.advance(100).then(() => proxy.endpoints());
  await expect.poll(advanceAndList, { timeout: 10_000, interval: 50 }).toEqual([b.url]);
});

describe('a request that gets no response', () => {
  const head = (line: string): string => `${line} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n`;
  const requests = [
    ['a read', head('GET /v2/keys/a')],
    ['a write', head('PUT /v2/keys/a')],
    ['a watch', head('GET /v2/keys/a?wait=true')],
    ['a v3 call', head('POST /v3/kv/put')],
    ['a gRPC connection', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'],
  ];

  /** Sends `request` to member a, which leaves it unanswered. Member b is healthy. */
  async function sendToSlowMember(request: string, serves: true | 'silent') {
    const clock = new ManualClock();
    const [a, b] = [await startProbedMember('a', true), await startProbedMember('b', true)];
    const memberUrls = [a.url, b.url];
    const { url, proxy } = await startProxyFor(memberUrls, { clock });
    // Members take turns, so the request after one to b goes to a.
    while ((await sendRequest(url, '/version')).text !== 'b');
    Object.assign(a.state, { serves, isSlow: true, requests: 0 });
    b.state.requests = 0;
    const client = new RawClient(url);
    client.socket.write(request);
    await waitUntil(() => a.state.requests === 1);
    a.state.isSlow = false;
    return { a, b, url, clock, client, proxy, memberUrls };
  }

  it.each(requests)(
    'avoids a frozen member until it thaws, after the client of %s gives up',
    async (_label, request) => {
      const { a, b, url, clock, client } = await sendToSlowMember(request, 'silent');

      client.socket.destroy();
      await expect.poll(() => a.state.probes, { timeout: 10_000 }).toBe(2);
      await clock.advance(1_000);

      expect(b.state.requests, 'retries').toBe(0);
      expect(await respondingMembers(url)).toBe('b');
      a.thaw();
      await clock.advance(500);
      await expect.poll(() => respondingMembers(url), { timeout: 10_000 }).toBe('a,b');
    },
  );

  it.each(requests)(
    'keeps using a healthy member after the client of %s gives up',
    async (_label, request) => {
      const { a, url, clock, client } = await sendToSlowMember(request, true);

      client.socket.destroy();
      await expect.poll(() => a.state.probes, { timeout: 10_000 }).toBe(2);
      // The member has answered the probe, so the proxy has read that answer after these requests.
      const duringProbe = await respondingMembers(url);
      await clock.advance(1_000);

      expect([duringProbe, await respondingMembers(url)]).toEqual(['a,b', 'a,b']);
    },
  );

  async function timeOutProbe() {
    const fixture = await sendToSlowMember(head('PUT /v2/keys/a'), 'silent');
    const { a, clock, client } = fixture;
    client.socket.destroy();
    await waitUntil(() => a.state.probes === 2);
    await clock.advance(1_000);
    return fixture;
  }

  it('causes no further probes or connections while the member owes a response', async () => {
    const { a, url, clock } = await timeOutProbe();

    for (let second = 0; second < 3; second += 1) {
      await clock.advance(1_000);
      expect(await respondingMembers(url)).toBe('b');
    }
    expect(a.state.probes).toBe(2);
    a.thaw();

    await expect.poll(() => respondingMembers(url)).toBe('a,b');
    expect(a.probeSockets.size).toBe(1);
  });

  it('causes an early refresh, which drops a frozen member that has been replaced', async () => {
    const { b, clock, proxy, memberUrls } = await timeOutProbe();
    const replacement = await startProbedMember('c', true);
    memberUrls[0] = replacement.url;

    await clock.advance(500);

    await waitUntil(() => proxy.endpoints().includes(replacement.url));
    expect(proxy.endpoints()).toEqual([replacement.url, b.url]);
  });

  it('causes a probe on a new connection if the first one was lost', async () => {
    const { a, url, clock } = await timeOutProbe();

    a.state.serves = true;
    await clock.advance(4_000);

    await expect.poll(() => respondingMembers(url)).toBe('a,b');
  });

  it('still avoids a frozen member when failureWaitMs has passed after a timeout', async () => {
    const { a, url, clock, client } = await sendToSlowMember(head('PUT /v2/keys/a'), 'silent');

    await clock.advance(10_000);
    await client.readUntil('the outcome of this write is unknown');
    await expect.poll(() => a.state.probes, { timeout: 10_000 }).toBe(2);
    await clock.advance(5_000);

    expect(await respondingMembers(url)).toBe('b');
  });
});

describe('a member that asks to be avoided', () => {
  /** Starts a fake member that responds with its name, and never ends the response to a watch. */
  async function startMemberWithDisk(name: string) {
    let shouldAvoid = false;
    const probeSockets = new Set<Socket>();
    const respondToProbe = (socket: Socket): string => {
      probeSockets.add(socket);
      return okResponse(JSON.stringify({ serves: true, shouldAvoid }));
    };
    const respond = (socket: Socket): void =>
      void socket.on('data', (request: Buffer) => {
        const isWatch = /wait=true|watch/.test(request.toString());
        const start = `HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n${name}\r\n`;
        socket.write(isWatch ? start : okResponse(name));
      });
    const { url } = await startRawMember(respond, { respondToProbe });
    /** Resolves once the proxy has seen the probe's connection close. */
    const setAvoided = async (value: boolean): Promise<void> => {
      shouldAvoid = value;
      const sockets = [...probeSockets];
      probeSockets.clear();
      await Promise.all(sockets.map((socket) => once(socket.end(), 'close')));
    };
    return { url, setAvoided };
  }

  async function startTwoMembers() {
    const [a, b] = [await startMemberWithDisk('<a>'), await startMemberWithDisk('<b>')];
    const { url, log } = await startProxyFor([a.url, b.url]);
    expect(await respondingMembers(url)).toBe('<a>,<b>');
    return { a, b, url, log };
  }

  it('gets no requests until its disk works again', async () => {
    const { a, url, log } = await startTwoMembers();

    await a.setAvoided(true);
    expect(await respondingMembers(url)).toBe('<b>');
    expect(await respondingMembers(url, 'GET')).toBe('<b>');
    expect(log.lines.filter(({ message }) => message.includes('its disk'))).toHaveLength(1);

    await a.setAvoided(false);
    expect(await respondingMembers(url)).toBe('<a>,<b>');
  });

  it('responds itself if no other member is serving', async () => {
    const { a, b, url } = await startTwoMembers();

    await Promise.all([a.setAvoided(true), b.setAvoided(true)]);

    expect(await respondingMembers(url)).toBe('<a>,<b>');
  });

  describe.each([
    ['a gRPC connection', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'],
    ['a v2 watch', 'GET /v2/keys/a?wait=true HTTP/1.1\r\nHost: x\r\n\r\n'],
    ['a v3 watch', 'POST /v3/watch HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n'],
  ])('with %s', (_label, request) => {
    /** Opens one stream to each member, and returns them in the order of the members' names. */
    async function openStreams(url: string): Promise<readonly RawClient[]> {
      const clients = [new RawClient(url), new RawClient(url)];
      for (const client of clients) {
        client.socket.write(request);
        await waitUntil(() => client.text.includes('>'));
      }
      return clients[0]!.text.includes('<a>') ? clients : clients.toReversed();
    }

    it('loses that client, even if the proxy gets no other request', async () => {
      const { a, url } = await startTwoMembers();
      const [atA, atB] = await openStreams(url);

      await a.setAvoided(true);

      await expect.poll(() => atA!.isClosed, { timeout: 10_000 }).toBe(true);
      expect(atB!.isClosed).toBe(false);
    });

    it('keeps that client until another member is serving', async () => {
      const { a, b, url } = await startTwoMembers();
      const [atA, atB] = await openStreams(url);
      await Promise.all([a.setAvoided(true), b.setAvoided(true)]);
      await respondingMembers(url);
      expect([atA!.isClosed, atB!.isClosed]).toEqual([false, false]);

      await b.setAvoided(false);
      await respondingMembers(url);

      await expect.poll(() => atA!.isClosed, { timeout: 10_000 }).toBe(true);
      expect(atB!.isClosed).toBe(false);
    });
  });
});

describe('MemberProber', () => {
  /** Each probe in flight has one timer, so `clock.pendingTimers` counts them. */
  function createProber() {
    const clock = new ManualClock();
    const events: string[] = [];
    const prober = new MemberProber({
      clock,
      dialling: { dialMap: (host) => host },
      onUnresponsive: (url) => events.push(`unresponsive ${url}`),
      onMemberDisconnect: () => events.push('disconnect'),
      onAvoided: (url) => events.push(`avoided ${url}`),
    });
    onTestFinished(() => prober.close());
    return { prober, clock, events };
  }

  it('probes unknown members before it sorts them', async () => {
    const [holding, serving] = [
      await startProbedMember('a', false),
      await startProbedMember('b', true),
    ];
    const deadUrl = await connectionRefusedUrl();
    const { prober } = createProber();

    const urls = await prober.sortServingFirst([holding.url, deadUrl, serving.url]);

    expect(urls).toEqual([deadUrl, serving.url, holding.url]);
  });

  it('trusts a result only while its connection is open', async () => {
    const member = await startProbedMember('a', true);
    const { prober, clock } = createProber();
    await prober.sortServingFirst([member.url]);
    prober.connect([member.url]);
    expect([prober.areAllServing([member.url]), clock.pendingTimers]).toEqual([true, 0]);

    await member.stop();

    await waitUntil(() => !prober.areAllServing([member.url]));
  });

  it('closes its idle connections on close()', async () => {
    const { url } = await startProbedMember('a', true);
    const { prober } = createProber();
    await prober.sortServingFirst([url]);

    prober.close();

    expect(prober.areAllServing([url])).toBe(false);
  });

  it('closes a stream that was opened on an avoided member at the next refresh, once', async () => {
    const respondToProbe = (): string => okResponse('{"serves":true,"shouldAvoid":true}');
    const avoided = await startRawMember(() => undefined, { respondToProbe });
    const urls = [avoided.url, (await startProbedMember('b', true)).url];
    const { prober } = createProber();
    await prober.sortServingFirst(urls);
    let closeCount = 0;
    prober.registerStream(avoided.url, () => (closeCount += 1));

    prober.connect(urls);
    prober.connect(urls);

    expect(closeCount).toBe(1);
  });

  it("keeps the streams of an avoided member that has closed the probe's connection", async () => {
    const respondToProbe = (): string => okResponse('{"serves":true,"shouldAvoid":true}');
    const avoided = await startRawMember(() => undefined, { respondToProbe });
    const serving = await startProbedMember('b', true);
    const { prober, events } = createProber();
    await prober.sortServingFirst([avoided.url, serving.url]);
    prober.registerStream(avoided.url, () => events.push('stream closed'));
    await avoided.stop();
    await waitUntil(() => events.includes('disconnect'));

    prober.connect([serving.url]);

    expect(events).not.toContain('stream closed');
  });

  it('does not retain the connection of a failed probe', async () => {
    const { prober } = createProber();
    await prober.sortServingFirst([await connectionRefusedUrl()]);
    using closeConnection = vi.spyOn(MemberConnection.prototype, 'close');

    // The prober closes every connection that it still holds.
    prober.close();

    expect(closeConnection).not.toHaveBeenCalled();
  });

  it('probes a member that is not serving at most every 500 ms', async () => {
    const { url } = await startProbedMember('a', false);
    const { prober, clock } = createProber();
    const probeCounts = [];

    for (const delayMs of [1_000, 499, 1]) {
      await clock.advance(delayMs);
      await prober.sortServingFirst([url]);
      prober.recheck(url);
      probeCounts.push(clock.pendingTimers);
    }

    expect(probeCounts).toEqual([0, 0, 1]);
  });

  it('reports a silent member only if it was serving', async () => {
    const [frozen, booting] = [
      await startProbedMember('a', true),
      await startProbedMember('b', 'silent'),
    ];
    const { prober, clock, events } = createProber();
    await prober.sortServingFirst([frozen.url]);
    frozen.state.serves = 'silent';

    prober.recheck(frozen.url);
    prober.connect([booting.url]);
    await clock.advance(1_000);

    expect(events).toEqual([`unresponsive ${frozen.url}`]);
  });

  it('reports a bad disk once, even if the response arrives in several chunks', async () => {
    const response = okResponse('{"serves":true,"shouldAvoid":true}'.padStart(100_000));
    const { url } = await startRawMember(() => undefined, { respondToProbe: () => response });
    const { prober, clock, events } = createProber();

    await prober.sortServingFirst([url]);
    prober.recheck(url);
    await waitUntil(() => clock.pendingTimers === 0);

    expect(events).toEqual([`avoided ${url}`]);
  });

  it.each([true, 'silent'] as const)(
    "closes the probe's connection with the proxy (serves: %s)",
    async (serves) => {
      const member = await startProbedMember('a', serves);
      const { proxy } = await startProxyFor([member.url], { clock: new ManualClock() });
      await waitUntil(() => member.state.probes === 1);

      await proxy.close();

      await waitUntil(() => [...member.probeSockets].every((socket) => socket.destroyed));
    },
  );
});
