// Runs the audited clients against a real member. Each case breaks one guarantee on the way to that member.
import { poll, systemClock } from '@corral/kit';
import { describe, it } from 'vitest';
import { Audit } from '../../src/audit/audit.js';
import type { AuditOptions } from '../../src/audit/context.js';
import type { ResponseOf } from '../../src/audit/grpc-connection.js';
import type { ApiName } from '../../src/store/store-apis.js';
import { startMember, startV2Proxy, startV3Proxy } from '../support/tampering-proxy.js';
import type { TestServer, V2Tampering, V3Tampering } from '../support/tampering-proxy.js';

const timeoutMs = 100_000;
const settings = { valueBytesMax: 20_000, batchSizeMax: 8, bulkKeysMax: 100 };

type StartProxy = (url: string) => Promise<TestServer>;
type WatchResponse = ResponseOf<'watch'>;

/** Runs the clients until they find a violation. With `verifiedMin`, they finish after that many responses. */
async function runAudit(
  api: ApiName,
  startProxy: StartProxy,
  {
    verifiedMin = Infinity,
    finishMs = timeoutMs,
    ...overrides
  }: Partial<AuditOptions> & { verifiedMin?: number; finishMs?: number } = {},
): Promise<readonly string[]> {
  await using member = await startMember();
  await using proxy = await startProxy(member.url);
  const violations: string[] = [];
  await using audit = new Audit([api], 1, {
    members: [{ name: 'n1', url: proxy.url }],
    proxies: [],
    directory: '/audit',
    settings: { ...settings, bulkKeysMax: 0 },
    retainedRevisions: 30,
    mayCompact: () => true,
    isRealEtcd: false,
    restartsLeases: true,
    slowdown: 1,
    onViolation: (reason) => violations.push(reason),
    ...overrides,
  });
  await audit.start(timeoutMs);
  const isOver = () => violations.length > 0 || audit.verifiedCount >= verifiedMin || undefined;
  await poll(isOver, { clock: systemClock, what: 'a violation', timeoutMs });
  await audit.finish(finishMs);
  return violations;
}

const v3 =
  (tampering: V3Tampering): StartProxy =>
  (url) =>
    startV3Proxy(url, tampering);
const v2 =
  (tampering: V2Tampering): StartProxy =>
  (url) =>
    startV2Proxy(url, tampering);

const changeResponses = <T>(change: (response: T) => object) => ({
  response: (response: T) => [{ ...response, ...change(response) }],
});
const changeRequests = <T>(change: (request: T) => object) => ({
  request: (request: T) => [{ ...request, ...change(request) }],
});
const changeEvents = (
  change: (response: WatchResponse) => readonly WatchResponse[],
): V3Tampering => ({
  watch: { response: (response) => (response.events.length === 0 ? [response] : change(response)) },
});
const changeWatches = (change: object): V3Tampering => ({
  watch: changeRequests(({ createRequest }) => ({
    createRequest: createRequest && { ...createRequest, ...change },
  })),
});
const shiftRevision = ({ header }: Pick<WatchResponse, 'header'>, by: number) => ({
  header: header && { ...header, revision: Math.max(1, header.revision + by) },
});

/** Returns a function that is true on its `count`-th call. */
function onCall(count: number): () => boolean {
  let calls = 0;
  return () => (calls += 1) === count;
}

/**
 * Returns a function that is true for a single revision: that of the `count`-th candidate. It stays true for that
 * revision, because a client that happens to reconnect would otherwise get the event after all.
 */
function loseOneRevision(count: number): (revision: number, isCandidate: boolean) => boolean {
  const isDue = onCall(count);
  let lostRevision: number | undefined;
  return (revision, isCandidate) => {
    if (isCandidate && isDue()) lostRevision = revision;
    return revision === lostRevision;
  };
}

/** Removes one revision from the responses of the watch of the whole directory, or else from those of the others. */
function loseV3Event(watch: 'complete' | 'partial'): V3Tampering {
  const isLost = loseOneRevision(watch === 'complete' ? 40 : 1);
  return changeEvents((response) => {
    if ((response.watchId === 0) !== (watch === 'complete')) return [response];
    const lastRevision = response.events.at(-1)?.kv?.modRevision ?? 0;
    const events = response.events.filter(({ kv }) => {
      const { modRevision = 0, version = 0 } = kv ?? {};
      // A put has a response that proves the loss. A partial watch may be canceled before its next response.
      return !isLost(modRevision, watch === 'complete' ? version > 0 : modRevision < lastRevision);
    });
    return events.length === 0 ? [] : [{ ...response, events }];
  });
}

describe.concurrent('the audit', { timeout: 2 * timeoutMs }, () => {
  it.for(['v2', 'v3'] as const)(
    'finds nothing wrong with a correct member (%s)',
    async (api, { expect }) => {
      expect(
        await runAudit(api, (api === 'v2' ? v2 : v3)({}), {
          verifiedMin: api === 'v2' ? 500 : 1_500,
          settings,
        }),
      ).toEqual([]);
    },
  );

  const isForgottenRead = onCall(1);
  it.for<readonly [string, V3Tampering, RegExp]>([
    [
      'a stale read',
      { range: changeResponses((response) => shiftRevision(response, -3)) },
      /was served at revision|served at revision \d+, returned/,
    ],
    [
      'a stale transaction',
      { txn: changeResponses((response) => shiftRevision(response, -3)) },
      /a v3 (write|read-only)/,
    ],
    [
      'an ignored limit',
      { range: changeRequests(() => ({ limit: 0 })) },
      /v3 read .* returned .* instead of a count/,
    ],
    [
      'an ignored revision',
      { range: changeRequests(() => ({ revision: 0 })) },
      /as of revision \d+ via n1/,
    ],
    [
      'a read that is rejected as compacted',
      {
        range: changeRequests(({ revision = 0 }) => ({ revision: Math.min(revision, 1) })),
      },
      /as of revision \d+ via n1/,
    ],
    [
      'a read that is rejected as future',
      { range: changeRequests(({ revision }) => ({ revision: revision && 1e9 })) },
      /rejected as being in the future/,
    ],
    [
      'a compaction without effect',
      { compact: changeRequests(() => ({ revision: 1 })) },
      /succeeded after a compaction/,
    ],
    [
      'a compaction that goes too far',
      { compact: changeRequests(({ revision = 0 }) => ({ revision: revision + 25 })) },
      /had been kept|instead of .* after/,
    ],
    [
      'a read that hangs',
      {
        range: {
          // Only the client that waits forever reads a past revision with a limit. The others would give up.
          request: (request) =>
            (request.revision ?? 0) > 0 && (request.limit ?? 0) > 0 && isForgottenRead()
              ? []
              : [request],
        },
      },
      /hangs, although 50 later ones/,
    ],
    [
      'a wrong previous version',
      { put: changeResponses(() => ({ prevKv: undefined })) },
      /returned no previous version instead of/,
    ],
    [
      'an ignored comparison',
      { txn: changeRequests(() => ({ compare: [] })) },
      /a v3 write .* (returned a success|reused)/,
    ],
    [
      'a deletion without effect',
      { deleteRange: changeRequests(() => ({ key: '/none', rangeEnd: '' })) },
      /a v3 write via n1/,
    ],
    [
      'a write of another value',
      { put: changeRequests(() => ({ value: 'other' })) },
      /was never sent/,
    ],
    ['one lost event', loseV3Event('complete'), /watch|returned/],
    ['one lost event of a partial watch', loseV3Event('partial'), /a v3 watch .* got /],
    [
      'a repeated event',
      changeEvents((response) => [response, response]),
      /a v3 watch .* went back to/,
    ],
    [
      'a split revision',
      changeEvents((response) =>
        response.events.map((event) => ({ ...response, events: [event] })),
      ),
      /watch|returned/,
    ],
    [
      'an ignored filter',
      changeWatches({ filters: [] }),
      /a v3 watch .* without (puts|deletions) .* got /,
    ],
    [
      'events without previous versions',
      changeWatches({ prevKv: false }),
      /a v3 watch .* instead of .* after /,
    ],
    [
      'a watch that stalls',
      {
        watch: {
          response: (response) => (response.watchId === 0 || response.created ? [response] : []),
        },
      },
      /a v3 watch .* stalled/,
    ],
    [
      'early progress',
      {
        watch: changeResponses((response) =>
          response.watchId === -1 ? shiftRevision(response, 5) : {},
        ),
      },
      /watch|was served at revision/,
    ],
    [
      'old progress',
      {
        watch: changeResponses((response) =>
          response.watchId === -1 ? shiftRevision(response, -5) : {},
        ),
      },
      /reported its progress as revision/,
    ],
    [
      'a repeated watch ID',
      { watch: changeResponses(({ created }) => (created ? { watchId: 0 } : {})) },
      /confirmed the v3 watch 0 twice|not open/,
    ],
    [
      'events of a canceled watch',
      {
        watch: {
          response: (response) =>
            response.canceled ? [response, { ...response, canceled: false }] : [response],
        },
      },
      /which was not open/,
    ],
    [
      'a canceled watch',
      changeEvents((response) => [{ ...response, canceled: true }]),
      /was canceled at revision/,
    ],
    [
      'renewals without effect',
      { leaseKeepAlive: changeResponses(({ ttl }) => ({ ttl: ttl && ttl + 1 })) },
      /a renewal via n1 of lease .* got a TTL of/,
    ],
    [
      'a renewal of an ended lease',
      { leaseKeepAlive: changeResponses(({ ttl }) => ({ ttl: ttl || 2 })) },
      /which had already ended|got a TTL of/,
    ],
    [
      'a lease that ends early',
      { leaseKeepAlive: changeResponses(() => ({ ttl: 0 })) },
      /expired at most \d+ ms after its grant/,
    ],
    [
      'a wrong remaining time',
      { leaseTimeToLive: changeResponses(() => ({ ttl: 99 })) },
      /TimeToLive .* returned 99 of/,
    ],
    [
      'a lease without its keys',
      { leaseTimeToLive: changeResponses(() => ({ keys: [] })) },
      /TimeToLive .* listed nothing instead of/,
    ],
    [
      'a stale TimeToLive',
      { leaseTimeToLive: changeResponses((response) => shiftRevision(response, -3)) },
      /TimeToLive .* at revision/,
    ],
  ])('reports %s', async ([, tampering, reason], { expect }) => {
    expect(await runAudit('v3', v3(tampering))).toEqual([expect.stringMatching(reason)]);
  });

  it('reports a lease that never expires', async ({ expect }) => {
    const tampering: V3Tampering = {
      leaseGrant: {
        ...changeRequests(() => ({ ttl: 1_000 })),
        ...changeResponses(() => ({ ttl: 2 })),
      },
    };

    // With a real etcd, the clients ignore the TTLs in other responses.
    expect(await runAudit('v3', v3(tampering), { isRealEtcd: true })).toEqual([
      expect.stringMatching(/still existed after \d+ s without a renewal/),
    ]);
  });

  const isBulk = (key: string | undefined): boolean => key?.includes('-bulk/') === true;
  it.for<readonly [string, V3Tampering, RegExp]>([
    [
      'a page that lacks a key',
      { range: changeResponses(({ kvs }) => (isBulk(kvs[0]?.key) ? { kvs: kvs.slice(1) } : {})) },
      /a v3 read via n1 of the \d+ keys in \/audit-bulk/,
    ],
    [
      'a range deletion that misses keys',
      {
        txn: changeRequests(({ success = [] }) => {
          const key = success[0]?.requestDeleteRange?.key;
          return isBulk(key) ? { success: [{ requestDeleteRange: { key } }] } : {};
        }),
      },
      /a v3 write via n1 of the \d+ keys/,
    ],
    [
      'a replay that lacks an event',
      changeEvents((response) => [
        { ...response, events: response.events.slice(isBulk(response.events[0]?.kv?.key) ? 1 : 0) },
      ]),
      /a v3 watch via n1 of the \d+ keys/,
    ],
    [
      'a key that survives the removal',
      {
        range: changeRequests(({ key, limit }) =>
          isBulk(key) && limit === 1 ? { key: '/audit/', rangeEnd: '/audit0' } : {},
        ),
      },
      /after the (deletion|revocation), a v3 read via n1 .* instead of nothing/,
    ],
  ])('reports %s in bulk', async ([, tampering, reason], { expect }) => {
    expect(await runAudit('v3', v3(tampering), { settings })).toEqual([
      expect.stringMatching(reason),
    ]);
  });

  it('does not finish while a lease of a burst remains', async ({ expect }) => {
    const leases: { id: bigint }[] = [];
    const proxy = v3({
      leaseGrant: changeResponses(({ id }) => {
        leases.push({ id });
        return {};
      }),
      leaseLeases: changeResponses(() => ({ leases })),
    });

    await expect(
      runAudit('v3', proxy, { settings, verifiedMin: 100, finishMs: 15_000 }),
    ).rejects.toThrow('leases without renewals have not expired');
  });

  const isWatch = (path: string): boolean => path.includes('wait=true');
  const isLostV2Event = loseOneRevision(30);
  it.for<readonly [string, V2Tampering, RegExp]>([
    [
      'a stale read',
      { index: (index, path) => (path.includes('quorum') && index > 20 ? index - 5 : index) },
      /a v2 read .* served at/,
    ],
    [
      'a wrong value',
      {
        line: (line, path) =>
          path.includes('quorum') ? line.replace('"value":"v', '"value":"x') : line,
      },
      /a v2 read .* returned .*"x/,
    ],
    [
      'a write of another value',
      { request: (text) => text.replace('value=v9-', 'value=x9-') },
      /which it had not requested|never sent/,
    ],
    [
      'a truncated response',
      {
        line: (line, path) => (path.includes('/g1/') && !isWatch(path) ? line.slice(0, 20) : line),
      },
      /got a malformed response/,
    ],
    [
      'a malformed event',
      { line: (line, path) => (isWatch(path) ? line.slice(1) : line) },
      /got a malformed event/,
    ],
    [
      'one lost event',
      {
        line(line, path) {
          if (!isWatch(path) || !path.includes('audit?')) return line;
          const index = Number(/"modifiedIndex":(\d+)/.exec(line)?.[1]);
          return isLostV2Event(index, line.includes('"action":"set"')) ? '' : line;
        },
      },
      /a v2 (watch|write|read)/,
    ],
    [
      'a repeated event',
      { line: (line, path) => (isWatch(path) ? `${line}${line}` : line) },
      /a v2 watch .* went back to/,
    ],
    [
      'a watch that stalls',
      { line: (line, path) => (isWatch(path) && !path.includes('audit?') ? '' : line) },
      /a v2 watch .* stalled/,
    ],
    [
      'an early expiry',
      { request: (text) => text.replace(/(value=v.*)ttl=2/, '$1ttl=1') },
      /expired at least \d+ ms early/,
    ],
    [
      'an expiry without a TTL',
      { request: (text) => text.replace(/^value=v[^&]*$/, '$&&ttl=1') },
      /expired, although it had no TTL/,
    ],
    [
      'a refresh that loses its key',
      { request: (text) => text.replace(/-refreshed-\d+\?/, '-none?') },
      /expired at most \d+ ms after a refresh/,
    ],
    [
      'a refresh that loses its value',
      { request: (text) => text.replace('refresh=true&', '') },
      /a refresh via n1 changed the value/,
    ],
    [
      'a rejected stream',
      {
        request: (text) => text.replace('stream=true', 'stream=x'),
        index: (index, path) => (isWatch(path) ? 5 : index),
      },
      /a v2 watch .* was rejected at index/,
    ],
  ])('reports %s (v2)', async ([, tampering, reason], { expect }) => {
    expect(await runAudit('v2', v2(tampering))).toEqual([expect.stringMatching(reason)]);
  });

  it('reports a v2 key that never expires', async ({ expect }) => {
    const request = (text: string): string => text.replace(/(value=v.*)ttl=\d/, '$1ttl=1000');

    expect(await runAudit('v2', v2({ request }), { verifiedMin: 500 })).toEqual([
      expect.stringContaining('was not seen to expire within 12 s'),
    ]);
  });

  it('does not finish without an acknowledged compaction', async ({ expect }) => {
    const proxy = v3({ compact: changeRequests(() => ({ revision: 1e9 })) });

    await expect(
      runAudit('v3', proxy, { verifiedMin: 300, finishMs: 12_000 }),
    ).rejects.toMatchObject({ code: 'E_TIMEOUT' });
  });

  it('does not finish while a node cannot serve a large value', async ({ expect }) => {
    const put = {
      request: <T extends { value?: string | undefined }>(request: T) =>
        (request.value ?? '').length > 20_000 ? [] : [request],
    };

    await expect(
      runAudit('v3', v3({ put }), { verifiedMin: 1, finishMs: 3_000 }),
    ).rejects.toMatchObject({
      code: 'E_TIMEOUT',
      message: expect.stringContaining('the cluster did not recover: after 3 s') as string,
    });
  });
});
