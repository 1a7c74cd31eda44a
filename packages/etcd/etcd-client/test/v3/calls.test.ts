// Tests which endpoint a v3 call goes to, how its outcome is classified, and how the client logs in.
import {
  failures,
  httpStatusOf,
  rpcs,
  writeJsonFailure,
  writeJsonResult,
} from '@corral/v3-protocol';
import type { Failure } from '@corral/v3-protocol';
import { connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { Etcd3Client } from '../../src/v3/index.js';
import { createV3Client } from '../support/clients.js';
import { fakeMember, sendJson } from '../support/fakes.js';
import type { FakeMember } from '../support/fakes.js';

const clientWithEndpoints = (...endpoints: readonly string[]): Etcd3Client =>
  createV3Client(endpoints, { timeoutMs: 20_000 });
const rootClient = (url: string): Etcd3Client =>
  createV3Client([url], { username: 'root', password: 'x' });

const acceptingMember = (revision = '7'): Promise<FakeMember> =>
  fakeMember((response) => sendJson(response, 200, { header: { revision } }));
const rejectingMember = (status: number, failure: Failure): Promise<FakeMember> =>
  fakeMember((response) => response.writeHead(status).end(writeJsonFailure(failure)));
const disconnectingMember = (): Promise<FakeMember> =>
  fakeMember((response) => void response.socket?.destroy());

describe('v3 writes', () => {
  it('fail over to the next endpoint when a connection is refused', async () => {
    const second = await acceptingMember();

    const { revision, endpoint } = await clientWithEndpoints(
      await connectionRefusedUrl(),
      second.url,
    ).put('a', '1');

    expect([revision, endpoint]).toEqual([7, second.url]);
  });

  it('have an unknown outcome and are not retried when the response is lost', async () => {
    const [first, second] = [await disconnectingMember(), await acceptingMember()];

    const write = clientWithEndpoints(first.url, second.url).put('a', '1');

    await expect(write).rejects.toMatchObject({ code: 'E_UNKNOWN_OUTCOME' });
    expect(second.requests).toEqual([]);
  });

  it.each([
    ['a member that is not capable yet', 400, { code: 9, message: 'etcdserver: not capable: n2' }],
    [
      'an older member that is not capable yet',
      503,
      { code: 14, message: 'etcdserver: not capable: n2' },
    ],
    ['a member without a leader', 503, failures.noLeader],
    ['a learner', 400, failures.notForLearners],
    ['an older learner', 503, { ...failures.notForLearners, code: 14 }],
  ])('fail over from %s', async (_, status, failure) => {
    const [first, second] = [await rejectingMember(status, failure), await acceptingMember()];

    expect((await clientWithEndpoints(first.url, second.url).delete('a')).endpoint).toBe(
      second.url,
    );
  });

  it.each([400, 503])(
    "fail with the learner's message when it is the only endpoint (status %i)",
    async (status) => {
      const { url } = await rejectingMember(status, failures.notForLearners);

      const write = clientWithEndpoints(url).put('a', '1');

      await expect(write).rejects.toMatchObject({
        code: 'E_ETCD3_API',
        message: failures.notForLearners.message,
      });
    },
  );

  it.each([
    [503, failures.timedOut, 'E_UNKNOWN_OUTCOME'],
    [408, failures.requestCanceled, 'E_UNKNOWN_OUTCOME'],
    [400, failures.duplicateKey, 'E_ETCD3_API'],
  ])('do not fail over after status %i (%o), but throw %s', async (status, failure, code) => {
    const [first, second] = [await rejectingMember(status, failure), await acceptingMember()];

    const error: unknown = await clientWithEndpoints(first.url, second.url)
      .put('a', '1')
      .catch(String);
    const repeatedWrite = clientWithEndpoints(first.url).put('a', '1');

    expect(error).toContain(failure.message);
    expect(second.requests).toEqual([]);
    await expect(repeatedWrite).rejects.toMatchObject({ code });
  });
});

it('retries a read on another endpoint when the response is lost', async () => {
  const [first, second] = [await disconnectingMember(), await acceptingMember()];

  expect((await clientWithEndpoints(first.url, second.url).list('a')).endpoint).toBe(second.url);
});

it('retries a read on another endpoint when a learner does not serve it', async () => {
  const [first, second] = [
    await rejectingMember(400, failures.notForLearners),
    await acceptingMember(),
  ];

  expect((await clientWithEndpoints(first.url, second.url).list('a')).endpoint).toBe(second.url);
});

it("reports a rejection with the server's code and message", async () => {
  const { url } = await rejectingMember(400, failures.compacted);

  const read = clientWithEndpoints(url).get('a', { revision: 1 });

  await expect(read).rejects.toMatchObject({ status: 11, message: failures.compacted.message });
});

it('reports that a server does not serve the v3 API', async () => {
  const { url } = await fakeMember((response, { path }) => {
    if (path === '/version') sendJson(response, 200, { etcdserver: '2.3.8' });
    else response.writeHead(404).end('404 page not found\n');
  });

  await expect(clientWithEndpoints(url).put('a', '1')).rejects.toThrow(
    /does not serve the v3 API: start it with --enable-v3\. .*enableV3/,
  );
});

it('rejects a call when its signal aborts', async () => {
  const controller = new AbortController();
  const { url } = await fakeMember(() => controller.abort(new Error('enough')));

  await expect(clientWithEndpoints(url).get('a', { signal: controller.signal })).rejects.toThrow(
    'enough',
  );
});

it('sends nothing after the client is closed', async () => {
  const member = await acceptingMember();
  const etcd = clientWithEndpoints(member.url);
  etcd.close();

  await expect(etcd.put('a', '1')).rejects.toMatchObject({ code: 'E_NO_ENDPOINT' });
  expect(member.requests).toEqual([]);
});

it('reports an unknown outcome for a write whose response cannot be parsed', async () => {
  const { url } = await fakeMember((response) => response.end('<html>'));

  await expect(clientWithEndpoints(url).put('a', '1')).rejects.toMatchObject({
    code: 'E_UNKNOWN_OUTCOME',
  });
});

describe('authentication', () => {
  /** Starts a member that issues a new token for each login and accepts only the latest one. */
  const memberWithAuth = async (
    rejection = failures.invalidAuthToken,
  ): Promise<{ readonly url: string; invalidateToken: () => void }> => {
    let tokenCount = 0;
    let validToken = '';
    const { url } = await fakeMember((response, { path }) => {
      const hasValidToken = response.req.headers.authorization === validToken;
      if (path === '/v3/auth/authenticate') {
        validToken = `token-${++tokenCount}`;
        sendJson(response, 200, { token: validToken });
      } else if (path === '/v3/watch') {
        const events = [{ kv: { key: 'a', modRevision: tokenCount } }];
        const cancelReason = `rpc error: code = Unauthenticated desc = ${rejection.message}`;
        const watchResponse = hasValidToken
          ? { events }
          : { created: true, canceled: true, cancelReason };
        response.write(writeJsonResult(rpcs.watch.response, watchResponse));
      } else if (hasValidToken) {
        sendJson(response, 200, { header: { revision: String(tokenCount) } });
      } else
        response.writeHead(httpStatusOf(rejection.code).status).end(writeJsonFailure(rejection));
    });
    return { url, invalidateToken: () => void (validToken = 'none') };
  };

  it.each([
    ['has expired', failures.invalidAuthToken],
    ['has an old auth revision', failures.oldAuthRevision],
  ])('reuses its token, and logs in again when the token %s', async (_label, rejection) => {
    const { url, invalidateToken } = await memberWithAuth(rejection);
    const etcd = rootClient(url);

    const initialResults = await Promise.all([etcd.put('a', '1'), etcd.put('a', '2')]);
    invalidateToken();
    const afterRenewal = await etcd.put('a', '3');

    expect([...initialResults, afterRenewal].map(({ revision }) => revision)).toEqual([1, 1, 2]);
  });

  it('logs in again only once for concurrent calls whose token has expired', async () => {
    const { url, invalidateToken } = await memberWithAuth();
    const etcd = rootClient(url);
    await etcd.put('a', '1');
    invalidateToken();

    const puts = Array.from({ length: 9 }, () => etcd.put('a', '2'));

    expect(new Set((await Promise.all(puts)).map(({ revision }) => revision))).toEqual(
      new Set([2]),
    );
  });

  it.each([
    ['times out', { timeoutMs: 20 }, 'the request timed out'],
    ['is aborted', { signal: AbortSignal.abort(new Error('enough')) }, 'enough'],
  ])('stops waiting for the login when the call %s', async (_, options, message) => {
    const { url } = await fakeMember(() => undefined);
    const etcd = rootClient(url);

    await expect(etcd.get('a', options)).rejects.toThrow(message);
  });

  it.each([
    ['has expired', failures.invalidAuthToken],
    ['has an old auth revision', failures.oldAuthRevision],
    ['is missing because auth was enabled later', failures.emptyUserName],
  ])('resumes a watch whose token %s', async (_label, rejection) => {
    const { url, invalidateToken } = await memberWithAuth(rejection);
    const etcd = rootClient(url);
    await etcd.put('a', '1');
    invalidateToken();

    const { value } = await etcd.watch('a', { fromRevision: 1 }).next();

    expect(value?.kv.modRevision).toBe(2);
  });
});
