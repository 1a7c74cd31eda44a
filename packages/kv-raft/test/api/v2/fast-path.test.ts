// Which requests take the fast path and which go through Node's server, and that both produce the
// same responses.
import { once } from 'node:events';
import { createServer, request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { giveToNode, inFrontOfNode, randomPrng, seededPrng, systemClock } from '@corral/kit';
import type { WholeRequest } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { FastPath } from '../../../src/api/v2/fast-path.js';
import type { Answerer } from '../../../src/api/v2/fast-path.js';
import type { Answer } from '../../../src/api/v2/reply.js';
import type { WatchReader } from '../../../src/api/v2/watch-reader.js';
import { randomRequest } from '../../fuzz/requests.js';
import type { Asked } from '../../support/exchange.js';
import { startSingleMember } from '../../support/member.js';

const requests = Number(process.env['FUZZ_REQUESTS'] ?? 500);
const seed = Number(process.env['FUZZ_SEED'] ?? randomPrng().below(2 ** 31));

type Place = {
  readonly port: number;
  /** The requests that the fast path handled, and those that Node's server handled. */
  readonly short: WholeRequest[];
  readonly long: string[];
  /** The timeout that each socket had when it was passed to Node. */
  readonly timeoutsMs: (number | undefined)[];
  /** The number of responses that have been flushed. */
  readonly left: () => number;
  /** Starts closing connections after their response. */
  readonly drain: () => void;
  /** Sets the idle timeout of the open connections. */
  readonly limitIdle: (limitMs: number) => void;
};

const idleMs = 60_000;

/** Starts a server whose response body is "short" on the fast path, and "long" through Node. */
async function listening(answerer: Partial<Answerer> = {}): Promise<Place> {
  const place = {
    short: [] as WholeRequest[],
    long: [] as string[],
    timeoutsMs: [] as (number | undefined)[],
  };
  let isDraining = answerer.isDraining ?? false;
  let left = 0;
  const path = new FastPath({
    onAsked: () => undefined,
    onAnswered: () => (left += 1),
    idleMs,
  });
  const answer = { status: 200, headers: [], body: 'short' };
  path.serve(
    {
      answer(request) {
        place.short.push(request);
        return answer;
      },
      ...answerer,
      get isDraining() {
        return isDraining;
      },
    },
    systemClock,
  );
  const server = createServer((request, response) => {
    place.long.push(`${request.method} ${request.url}`);
    request.resume().on('end', () => response.end('long'));
  });
  const sockets: Socket[] = [];
  inFrontOfNode(server, (socket, toNode) => {
    sockets.push(socket);
    path.take(socket, (bytes) => {
      place.timeoutsMs.push(socket.timeout);
      giveToNode(socket, bytes, toNode);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  return {
    ...place,
    port: (server.address() as AddressInfo).port,
    left: () => left,
    drain: () => {
      isDraining = true;
    },
    limitIdle: (limitMs) => {
      for (const socket of sockets) {
        expect(socket.timeout).toBe(idleMs);
        socket.setTimeout(limitMs);
      }
    },
  };
}

class Client {
  readonly socket: Socket;
  text = '';

  constructor(port: number) {
    this.socket = connect(port, '127.0.0.1');
    this.socket.on('data', (chunk: Buffer) => (this.text += chunk.toString()));
    onTestFinished(() => void this.socket.destroy());
  }

  send(text: string): void {
    this.socket.write(text);
  }

  /** Waits for `count` responses and returns their bodies. */
  async answers(count: number): Promise<readonly string[]> {
    for (;;) {
      const bodies = this.text.match(/short|long|late/g) ?? [];
      if (bodies.length >= count) return bodies;
      await once(this.socket, 'data');
    }
  }
}

const mebibyte = 1024 * 1024;
const get = 'GET /v2/keys/a?quorum=true HTTP/1.1\r\nHost: a\r\n\r\n';
const put = 'PUT /v2/keys/a HTTP/1.1\r\nHost: a\r\nContent-Length: 7\r\n\r\nvalue=1';

describe('a connection', () => {
  it('stays on the fast path while its requests are complete and simple', async () => {
    const place = await listening();
    const client = new Client(place.port);

    client.send(get);
    await client.answers(1);
    client.send(put);
    await client.answers(2);

    expect(place.short.map(({ method, url, body }) => [method, url, body.toString()])).toEqual([
      ['GET', '/v2/keys/a?quorum=true', ''],
      ['PUT', '/v2/keys/a', 'value=1'],
    ]);
    expect(place.long).toEqual([]);
  });

  it.each([
    ['another path', 'GET /version HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['another method', 'HEAD /v2/keys/a HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['HTTP/1.0', 'GET /v2/keys/a HTTP/1.0\r\nHost: a\r\n\r\n'],
    ['an unknown header', get.replace('Host', 'Cookie: b\r\nHost')],
    ['Connection: close', get.replace('Host', 'Connection: close\r\nHost')],
    ['a duplicate header', get.replace('Host', 'Accept: b\r\nAccept: c\r\nHost')],
    ['a GET with a body', put.replace('PUT', 'GET')],
    [
      'chunked encoding',
      `${put.replace('Content-Length: 7', 'Transfer-Encoding: chunked').replace('value=1', '0')}\r\n\r\n`,
    ],
  ])('falls back to Node on %s', async (_what, bytes) => {
    const place = await listening();
    const client = new Client(place.port);
    client.send(get);
    await client.answers(1);

    client.send(bytes);
    if (!/HEAD/.test(bytes)) await client.answers(2);

    await expect.poll(() => place.long).toEqual([bytes.split(' ', 2).join(' ')]);
    expect(place.short).toHaveLength(1);
  });

  it('has its timeout cleared when it leaves the fast path', async () => {
    const place = await listening();
    const client = new Client(place.port);

    client.send('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    await client.answers(1);

    expect(place.timeoutsMs).toEqual([0]);
  });

  it('passes a partial request to Node intact, after serving the requests before it', async () => {
    const place = await listening();
    const client = new Client(place.port);

    client.send(get + put.slice(0, -3));
    expect(await client.answers(1)).toEqual(['short']);
    client.send(put.slice(-3) + get);

    expect(await client.answers(3)).toEqual(['short', 'long', 'long']);
    expect(place.long).toEqual(['PUT /v2/keys/a', 'GET /v2/keys/a?quorum=true']);
  });

  it('gets one write of responses for requests that arrive in one chunk', async () => {
    const place = await listening();
    const client = new Client(place.port);
    const pieces: string[] = [];
    client.socket.on('data', (bytes: Buffer) => pieces.push(bytes.toString()));

    client.send(get + put + get);

    expect(await client.answers(3)).toEqual(['short', 'short', 'short']);
    expect(pieces).toHaveLength(1);
    expect(place.short.map(({ method, body }) => method + body.toString())).toEqual([
      'GET',
      'PUTvalue=1',
      'GET',
    ]);
  });

  it('gets responses in request order across both paths', async () => {
    const answers: (() => void)[] = [];
    const place = await listening({
      answer: () =>
        new Promise((resolve) => {
          answers.push(() => resolve({ status: 200, headers: [], body: 'late' }));
        }),
    });
    const client = new Client(place.port);
    client.send(put);
    await expect.poll(() => answers.length).toBe(1);

    client.send(get.replace('Host', 'Cookie: b\r\nHost'));
    const other = new Client(place.port);
    other.send('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    await other.answers(1);
    answers[0]?.();

    expect(await client.answers(2)).toEqual(['late', 'long']);
  });

  it('closes after the response if the member is draining or the client has half-closed', async () => {
    const place = await listening({ isDraining: true });
    const client = new Client(place.port);
    client.send(get);
    await once(client.socket, 'end');
    expect(client.text).toContain('\r\nConnection: close\r\n');

    const calm = await listening();
    const silent = new Client(calm.port);
    silent.socket.end(get);
    await once(silent.socket, 'end');
    expect(silent.text).toContain('short');
  });
});

/** A handler whose responses the test sends by calling `responders`. */
function byHand(): {
  readonly tell: ((body?: string) => void)[];
  readonly answer: Answerer['answer'];
} {
  const tell: ((body?: string) => void)[] = [];
  const answer = (): Promise<Answer> =>
    new Promise((resolve) => {
      tell.push((body = 'late') => resolve({ status: 200, headers: [], body }));
    });
  return { tell, answer };
}

describe('a request pipelined after a pending one', () => {
  it('gets a response even if the client has half-closed', async () => {
    const { tell, answer } = byHand();
    const place = await listening({ answer });
    const client = new Client(place.port);
    client.send(put);
    await expect.poll(() => tell.length).toBe(1);

    client.socket.end(get);
    await allIsRead(place);
    tell[0]?.();
    await expect.poll(() => tell.length).toBe(2);
    tell[1]?.();
    await once(client.socket, 'close');

    expect(client.text.match(/late/g)).toHaveLength(2);
  });

  it('is not executed if the connection closes after the first response', async () => {
    const { tell, answer } = byHand();
    const place = await listening({ answer });
    const client = new Client(place.port);
    client.send(put);
    await expect.poll(() => tell.length).toBe(1);

    client.send(put);
    await allIsRead(place);
    place.drain();
    tell[0]?.();
    await once(client.socket, 'close');

    expect(client.text).toContain('late');
    expect(tell).toHaveLength(1);
  });

  it('is not executed while the client is not reading', async () => {
    const { tell, answer } = byHand();
    const place = await listening({ answer });
    const client = new Client(place.port);
    client.socket.pause();
    client.send(put);
    await expect.poll(() => tell.length).toBe(1);

    // More than the kernel's socket buffers hold.
    const bytes = 16 * 1024 * 1024;
    client.send(put);
    await allIsRead(place);
    tell[0]?.('x'.repeat(bytes));
    await allIsRead(place);
    expect([tell.length, place.left()]).toEqual([1, 0]);

    client.socket.resume();
    const heard = { timeout: 30_000 };
    await expect.poll(() => [tell.length, place.left()], heard).toEqual([2, 1]);
  });

  it('keeps its order among thousands that arrive at once', async () => {
    const { tell, answer } = byHand();
    const asked: string[] = [];
    const place = await listening({
      answer: (request, makeReader) => {
        asked.push(request.url);
        const isQuick = request.method === 'GET';
        return isQuick ? { status: 200, headers: [], body: 'short' } : answer(request, makeReader);
      },
    });
    const client = new Client(place.port);
    const urls = Array.from({ length: 3_000 }, (_, i) => `/v2/keys/${i}`);
    const all = urls.map((url) => get.replace(/\/v2\S+/, url));

    client.send([...all.slice(0, 10), put, ...all.slice(10)].join(''));
    await client.answers(10);
    await allIsRead(place);
    expect([tell.length, asked.length]).toEqual([1, 11]);
    tell[0]?.();
    const answers = await client.answers(3_001);

    expect(answers.indexOf('late')).toBe(10);
    // If a request was split across TCP reads, Node handled it and all later ones.
    const long = place.long.slice(1).map((line) => line.replace('GET ', ''));
    expect([...asked, ...long].filter((url) => url !== '/v2/keys/a')).toEqual(urls);
  });
});

/** Waits for a round trip on another connection, so that earlier data has reached the server. */
async function allIsRead({ port }: Place): Promise<void> {
  const other = new Client(port);
  other.send('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
  await other.answers(1);
}

/** Returns the raw status, headers and body, with the headers that always differ masked. */
function ask(url: string, { method, path, headers, body }: Asked, more: object): Promise<unknown> {
  const { hostname: host, port } = new URL(url);
  const length = body === undefined ? {} : { 'Content-Length': Buffer.byteLength(body) };
  return new Promise((resolve, reject) => {
    const asked = httpRequest({
      host,
      port,
      method,
      path,
      agent: false,
      headers: { Connection: 'keep-alive', ...headers, ...length, ...more },
    });
    asked.on('error', reject);
    asked.on('response', (response) => {
      const { statusCode, rawHeaders } = response;
      const names = /^(date|x-etcd-cluster-id|x-raft-index|x-raft-term)$/i;
      const head = rawHeaders.map((text, i) => (names.test(rawHeaders[i - 1] ?? '') ? '*' : text));
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => (text += chunk));
      const done = (): void => {
        resolve({ statusCode, head, text });
        response.destroy();
      };
      response.on('end', done);
      // For a watch, compare only the head.
      if (method === 'GET' && path.includes('wait') && statusCode === 200) done();
    });
    asked.end(body);
  });
}

describe('a watch', () => {
  const watch = (query: string, more = ''): string =>
    `GET /v2/keys/a?${query} HTTP/1.1\r\nHost: a\r\n${more}\r\n`;
  const set = (url: string, value: string): Promise<Response> =>
    fetch(`${url}/v2/keys/a`, { method: 'PUT', body: new URLSearchParams({ value }) });

  it.each(['wait=true', 'wait=true&stream=true'])(
    'gets the same bytes on both paths: %s',
    async (query) => {
      await using member = await startSingleMember();
      const port = Number(new URL(member.url).port);
      const [short, long] = [new Client(port), new Client(port)];
      short.send(watch(query));
      long.send(watch(query, 'Cookie: a=b\r\n'));
      for (const client of [short, long]) await once(client.socket, 'data');

      await set(member.url, 'first');
      await set(member.url, 'second');
      const last = query.includes('stream') ? '"second"' : '"first"';
      for (const client of [short, long]) {
        await expect.poll(() => client.text.includes(last)).toBe(true);
      }

      const withoutDate = ({ text }: Client): string => text.replace(/Date: .*/, '');
      expect(short.text).toContain('Transfer-Encoding: chunked');
      expect(withoutDate(short)).toBe(withoutDate(long));
    },
  );

  it('may idle indefinitely, unless a request is pipelined after it', async () => {
    const answer: Answerer['answer'] = (_request, makeReader) => {
      makeReader().begin([]);
      return 'pieces';
    };
    const place = await listening({ answer });
    const [silent, other] = [new Client(place.port), new Client(place.port)];
    for (const client of [silent, other]) {
      client.send(watch('wait=true'));
      await once(client.socket, 'data');
    }

    // Shorten the timeout only now, because on a busy machine the requests may take longer than
    // that to arrive.
    place.limitIdle(20);
    other.send(get);
    await once(other.socket, 'close');

    expect(silent.socket.closed).toBe(false);
  });

  it("leaves the next request to Node's server after a draining member ends it", async () => {
    const readers: WatchReader[] = [];
    const answer: Answerer['answer'] = (_request, makeReader) => {
      if (readers.length > 0) return undefined;
      const reader = makeReader();
      readers.push(reader);
      reader.begin([]);
      return 'pieces';
    };
    const place = await listening({ answer });
    const client = new Client(place.port);
    client.send(watch('wait=true'));
    await once(client.socket, 'data');

    place.drain();
    readers[0]?.end();
    client.send(put);

    expect(await client.answers(1)).toEqual(['long']);
  });

  it('holds back later requests until its lagging client has read everything', async () => {
    const readers: WatchReader[] = [];
    const { tell, answer: late } = byHand();
    const answer: Answerer['answer'] = (request, makeReader) => {
      if (request.method === 'PUT') return late(request, makeReader);
      const reader = makeReader();
      readers.push(reader);
      reader.begin([]);
      return 'pieces';
    };
    const place = await listening({ answer });
    const client = new Client(place.port);
    client.send(watch('wait=true&stream=true'));
    await once(client.socket, 'data');
    client.socket.pause();
    // More than the kernel's socket buffers hold, so 'drain' fires long after the watch has ended.
    readers[0]?.write(Buffer.alloc(16 * mebibyte, 'x'));
    readers[0]?.end();
    client.send(put);
    await allIsRead(place);
    expect(tell, 'requests handled while the client lags').toHaveLength(0);

    client.socket.resume();
    await expect.poll(() => tell.length, { timeout: 30_000 }).toBe(1);
  });

  it('gets its response before the requests that are pipelined after it', async () => {
    await using member = await startSingleMember();
    const client = new Client(Number(new URL(member.url).port));
    client.send(watch('wait=true'));
    await once(client.socket, 'data');
    client.send(get);
    client.send('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    await set(member.url, 'first');

    await expect.poll(() => client.text).toContain('etcdserver');
    const kinds = client.text.match(/"action":"\w+"|"etcdserver"/g);
    expect(kinds).toEqual(['"action":"set"', '"action":"get"', '"etcdserver"']);
  });
});

it('recognizes a watch whose parameter name is percent-encoded', async () => {
  await using member = await startSingleMember();
  const client = new Client(Number(new URL(member.url).port));

  client.send(get.replace('quorum', 'w%61it'));
  await once(client.socket, 'data');

  expect(client.text).toMatch(/^HTTP\/1.1 200 OK\r\n/);
});

it(
  `sends the same bytes on both paths (FUZZ_REQUESTS=${requests} FUZZ_SEED=${seed})`,
  {
    timeout: 60_000 + requests * 60,
  },
  async () => {
    await using one = await startSingleMember();
    await using other = await startSingleMember();
    const prng = seededPrng(seed);
    const differences: unknown[] = [];

    for (let i = 0; i < requests && differences.length < 5; i += 1) {
      const asked = randomRequest(prng, i);
      // Skip TTLs, because each member computes expiration times from its own clock.
      if (!asked.path.startsWith('/v2/keys') || /ttl/.test([asked.path, asked.body].join(' ')))
        continue;
      // A cookie forces the request through Node's server and changes nothing else.
      const [short, long] = await Promise.all([
        ask(one.url, asked, {}),
        ask(other.url, asked, { Cookie: 'a=b' }),
      ]);
      if (JSON.stringify(short) !== JSON.stringify(long)) differences.push({ asked, short, long });
    }

    expect(differences).toEqual([]);
  },
);
