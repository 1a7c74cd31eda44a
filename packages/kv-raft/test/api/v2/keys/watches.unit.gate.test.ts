import { describe, expect, it } from 'vitest';
import type { IncomingMessage } from 'node:http';
import { poll, systemClock } from '@corral/kit';
import {
  sendRawRequest,
  readResponse,
  sendForm,
  get,
  openRawRequest,
  parseV2Response,
} from '../../../support/api/exchange.js';
import type { V2Response } from '../../../support/api/exchange.js';
import { sharedMember, startSingleMember } from '../../../support/member.js';

const member = sharedMember();

/** Opens a watch. A keep-alive connection uses the fast path, and any other goes through Node's server. */
function watch(path: string, connection = 'keep-alive'): Promise<IncomingMessage> {
  const headers = { Connection: connection };
  return openRawRequest(member.url, { method: 'GET', path: `/v2/keys${path}`, headers });
}

async function countWatchers(): Promise<number> {
  const { body } = await get(member.url, '/v2/stats/store');
  return (JSON.parse(body) as { watchers: number }).watchers;
}

async function readEvents(response: IncomingMessage, count: number): Promise<V2Response[]> {
  let text = '';
  for await (const chunk of response) {
    text += (chunk as Buffer).toString('utf8');
    if (text.split('\n').length > count) break;
  }
  return text
    .split('\n')
    .slice(0, count)
    .map((line) => JSON.parse(line) as V2Response);
}

describe('a watch', () => {
  it('sends its response headers immediately, and the event when it occurs', async () => {
    const response = await watch('/live?wait=true');
    const indexBefore = response.headers['x-etcd-index'];
    const put = await sendForm(member.url, 'PUT', '/v2/keys/live', 'value=1');
    const result = await readResponse(response);

    expect(response.statusCode).toBe(200);
    expect(response.headers['transfer-encoding']).toBe('chunked');
    expect(Number(indexBefore)).toBe(parseV2Response(put).node!.modifiedIndex! - 1);
    expect(result.body).toBe(put.body);
  });

  it('on a directory sees its children, but not siblings or hidden keys', async () => {
    const response = await watch('/dir?wait=true&recursive=true');
    await sendForm(member.url, 'PUT', '/v2/keys/dirbeside', 'value=1');
    await sendForm(member.url, 'PUT', '/v2/keys/dir/_hidden', 'value=2');
    await sendForm(member.url, 'PUT', '/v2/keys/dir/shown', 'value=3');

    const event = parseV2Response(await readResponse(response));

    expect(event.node?.key).toBe('/dir/shown');
  });

  it('replays history for a past index, and waits for a future one', async () => {
    const put = await sendForm(member.url, 'PUT', '/v2/keys/past', 'value=1');
    const index = parseV2Response(put).node!.modifiedIndex!;
    const future = await watch(`/past?wait=true&waitIndex=${index + 2}`);

    const replayed = await get(member.url, `/v2/keys/past?wait=true&waitIndex=${index}`);
    await sendForm(member.url, 'PUT', '/v2/keys/past', 'value=2');
    await sendForm(member.url, 'PUT', '/v2/keys/past', 'value=3');

    expect(parseV2Response(replayed).node?.value).toBe('1');
    expect(parseV2Response(await readResponse(future)).node?.value).toBe('3');
  });

  it('in stream mode replays past events and continues without a gap', async () => {
    const first = await sendForm(member.url, 'PUT', '/v2/keys/stream', 'value=1');
    await sendForm(member.url, 'PUT', '/v2/keys/stream', 'value=2');
    const index = parseV2Response(first).node!.modifiedIndex!;

    const response = await watch(`/stream?wait=true&stream=true&waitIndex=${index}`);
    await sendForm(member.url, 'PUT', '/v2/keys/stream', 'value=3');
    const events = await readEvents(response, 3);
    response.destroy();

    expect(events.map((event) => event.node?.value)).toEqual(['1', '2', '3']);
  });

  it('reports an expiry, with the old value in prevNode', async () => {
    await sendForm(member.url, 'PUT', '/v2/keys/expiring?ttl=1', 'value=1');
    const response = await watch('/expiring?wait=true');

    const event = parseV2Response(await readResponse(response));

    expect(event.action).toBe('expire');
    expect(event.node?.value).toBeUndefined();
    expect(event.prevNode?.value).toBe('1');
  });

  it('fails with error 401 if its index has been cleared from the history', async () => {
    const put = await sendForm(member.url, 'PUT', '/v2/keys/old', 'value=0');
    const index = parseV2Response(put).node!.modifiedIndex!;
    for (let i = 0; i < 1_050; i += 50) {
      const puts = Array.from({ length: 50 }, (_unused, j) =>
        sendForm(member.url, 'PUT', '/v2/keys/noise', `value=${i + j}`),
      );
      await Promise.all(puts);
    }

    const result = await get(member.url, `/v2/keys/old?wait=true&waitIndex=${index}`);

    const { errorCode, cause, index: currentIndex } = parseV2Response(result);
    expect(result.status).toBe(400);
    expect(errorCode).toBe(401);
    expect(cause).toBe(`the requested history has been cleared [${currentIndex! - 999}/${index}]`);
  });

  it('can replay more than 1,000 events back with a larger -watch-history', async () => {
    await using longHistoryMember = await startSingleMember(['-watch-history=3000']);
    const put = await sendForm(longHistoryMember.url, 'PUT', '/v2/keys/quiet', 'value=0');
    const index = parseV2Response(put).node!.modifiedIndex!;
    for (let i = 0; i < 1_050; i += 50) {
      const puts = Array.from({ length: 50 }, () =>
        sendForm(longHistoryMember.url, 'PUT', '/v2/keys/noise', 'value=1'),
      );
      await Promise.all(puts);
    }

    const result = await get(longHistoryMember.url, `/v2/keys/quiet?wait=true&waitIndex=${index}`);

    expect([result.status, parseV2Response(result).node?.key]).toEqual([200, '/quiet']);
  });

  it.each([
    ['closes the connection', (response: IncomingMessage) => response.destroy()],
    ['resets the connection', ({ socket }: IncomingMessage) => socket.resetAndDestroy()],
  ])('is removed when its client %s', async (_label, disconnect) => {
    const before = await countWatchers();
    const openWatches = await Promise.all([
      watch('/gone?wait=true'),
      watch('/gone?wait=true&stream=true'),
      watch('/gone?wait=true', 'close'),
      watch('/gone?wait=true&stream=true', 'close'),
    ]);
    const during = await countWatchers();

    for (const response of openWatches) {
      response.on('error', () => undefined);
      disconnect(response);
    }

    const after = await poll(
      async () => ((await countWatchers()) === before ? before : undefined),
      {
        what: 'the watches to be removed',
        timeoutMs: 15_000,
        clock: systemClock,
      },
    );
    expect([during, after]).toEqual([before + 4, before]);
  });

  it('is closed if its client reads too slowly, to bound memory', async () => {
    const response = await watch('/slow?wait=true&stream=true');
    response.pause();
    const value = 'x'.repeat(2_000_000);
    const closed = new Promise((resolve) => response.once('close', resolve));
    const before = await countWatchers();

    await poll(
      async () => {
        await sendForm(member.url, 'PUT', '/v2/keys/slow', `value=${value}`);
        return (await countWatchers()) < before ? true : undefined;
      },
      { what: 'the slow watch to be closed', timeoutMs: 18_000, clock: systemClock },
    );

    response.on('error', () => undefined);
    response.resume();
    await closed;
    expect(response.complete).toBe(false);
  });
});

describe('open watches', () => {
  it('end with an empty body when a member with --failover=quick stops', async () => {
    const stoppingMember = await startSingleMember(['--failover=quick']);
    const response = await openRawRequest(stoppingMember.url, {
      method: 'GET',
      path: '/v2/keys/x?wait=true',
    });

    await stoppingMember[Symbol.asyncDispose]();

    expect((await readResponse(response)).body).toBe('');
  });

  it('all get the same event, even if there are hundreds', async () => {
    const openWatches = await Promise.all(
      Array.from({ length: 600 }, () => watch('/fan?wait=true&recursive=true')),
    );

    await sendRawRequest(member.url, { method: 'PUT', path: '/v2/keys/fan/out?value=1' });
    const responses = await Promise.all(openWatches.map(readResponse));

    expect(new Set(responses.map((result) => result.body)).size).toBe(1);
    expect(parseV2Response(responses[0]!).node?.key).toBe('/fan/out');
  });
});
