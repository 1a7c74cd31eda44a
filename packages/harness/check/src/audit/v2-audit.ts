// The audited clients of the v2 API that write, read and refresh keys, and their assembly with the watchers.
import { choose, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { StoreAddress } from '../workload/options.js';
import { hold } from '../workload/waits.js';
import { groupCount, longTimeoutMs, retryDelayMs, writeTimeoutMs } from './context.js';
import type { ApiAudit, AuditClient, AuditOptions } from './context.js';
import { V2Context, clockSlackMs } from './v2-context.js';
import { createV2Watcher } from './v2-watches.js';

const [writePauseMs, readPauseMs, refreshPauseMs] = [40, 100, 400];
const readTimeoutMs = 3_000;
/** A proxy pipelines reads without a query. */
const readQueries = ['', '', '?quorum=true', '?quorum=true', '?quorum=true&recursive=true'];
const ttlSeconds = 2;
/** At the end, keys with a TTL may exist for this many reads, with a pause before each. */
const [expiryReadsMax, expiryPauseMs] = [60, 200];

export function createV2Audit(options: AuditOptions, signal: AbortSignal): ApiAudit {
  const context = new V2Context(options, signal);
  const { directory, members } = options;
  return {
    context,
    clients: [
      createWriter(context, context.nodes),
      // A proxy has writes in flight when a member crashes.
      ...options.proxies.slice(0, 1).map((proxy) => createWriter(context, [proxy])),
      createRefresher(context),
      ...context.nodes.map((node) => createReader(context, node)),
      ...context.nodes.map((node) => createV2Watcher(context, [node], true)),
      createV2Watcher(context, context.nodes, false),
      createV2Watcher(context, context.nodes, false),
    ],
    start: (prng) =>
      retry(context, () => context.restartLedger(choose(prng, members), longTimeoutMs)),
    writeFinalKey: (prng) =>
      retry(context, async () => {
        const write = { value: context.createValue(prng), timeoutMs: longTimeoutMs };
        context.finalRevision = await context.write(
          choose(prng, members),
          `${directory}/end`,
          write,
        );
        return context.finalRevision !== undefined;
      }),
  };
}

async function retry(context: V2Context, attempt: () => Promise<boolean>): Promise<void> {
  while (!context.isHalted() && !(await attempt())) await hold(retryDelayMs, context.signal);
}

function createWriter(context: V2Context, nodes: readonly StoreAddress[]): AuditClient {
  const write = (node: StoreAddress, prng: Prng): Promise<number | undefined> => {
    const kind = prng.below(40);
    const timeoutMs = prng.below(20) === 0 ? context.choosePatienceMs(prng) : writeTimeoutMs;
    if (kind === 0)
      return context.write(node, context.toGroup(prng.below(groupCount)), { timeoutMs });
    if (kind <= 4) return context.write(node, context.chooseKey(prng), { timeoutMs });
    // The keys in `expiring` are written rarely enough to reach the end of their TTL.
    const isRare = kind <= 10;
    const key = isRare
      ? `${context.options.directory}/expiring/k${prng.below(8)}`
      : context.chooseKey(prng);
    const ttl = isRare && kind > 5 ? 1 + prng.below(ttlSeconds) : undefined;
    return context.write(node, key, { value: context.createValue(prng), ttl, timeoutMs });
  };
  return {
    unfinished: 'the expiry of v2 keys cannot be observed',
    async run(prng) {
      let node = choose(prng, nodes);
      while (context.isRunning()) {
        const batch = Array.from({ length: context.chooseBatchSize(prng) }, () =>
          write(node, prng),
        );
        const hasFailed = (await Promise.all(batch)).includes(undefined);
        if (hasFailed || prng.below(30) === 0) node = choose(prng, nodes);
        await context.pause(prng, writePauseMs);
      }
      await awaitExpiries(context, prng);
    },
  };
}

async function awaitExpiries(context: V2Context, prng: Prng): Promise<void> {
  const { ledger, earliestExpiries, options } = context;
  const read = { query: '?quorum=true&recursive=true', timeoutMs: longTimeoutMs };
  for (let reads = 0; !context.isHalted();) {
    const entry = [...ledger.getState().values()].find(({ value }) => earliestExpiries.has(value));
    if (entry === undefined) return;
    if (reads === expiryReadsMax) {
      context.report(
        `the v2 key ${entry.key} with a TTL of at most ${ttlSeconds} s was not seen to expire within ${(expiryReadsMax * expiryPauseMs) / 1_000} s`,
      );
      return;
    }
    await hold(expiryPauseMs, context.signal);
    if ((await context.read(choose(prng, options.members), entry.key, read)) !== undefined)
      reads += 1;
  }
}

/** At the end, the node must serve the largest value. */
function createReader(context: V2Context, node: StoreAddress): AuditClient {
  const { directory } = context.options;
  const read = (prng: Prng, query: string, timeoutMs: number): Promise<unknown> => {
    const key = query.includes('recursive')
      ? choose(prng, [directory, context.toGroup(prng.below(groupCount))])
      : context.chooseKey(prng);
    return context.read(node, key, { query, timeoutMs });
  };
  return {
    unfinished: `${node.name} does not serve large v2 requests`,
    async run(prng) {
      while (context.isRunning()) {
        const query = choose(prng, readQueries);
        const timeouts = Array.from({ length: context.chooseBatchSize(prng) }, () => readTimeoutMs);
        // The response to an abandoned request must not reach those behind it.
        if (prng.below(3) === 0) timeouts.unshift(context.choosePatienceMs(prng));
        await Promise.all(timeouts.map((timeoutMs) => read(prng, query, timeoutMs)));
        await context.pause(prng, readPauseMs);
      }
      await retry(context, async () => {
        const [key, value] = [context.chooseKey(prng), context.createValue(prng, true)];
        const timeoutMs = longTimeoutMs;
        if ((await context.write(node, key, { value, timeoutMs })) === undefined) return false;
        return (await context.read(node, key, { query: '?quorum=true', timeoutMs })) !== undefined;
      });
    },
  };
}

/** Keeps a key alive. The key is outside the ledger's directory, because a refresh changes it without an event. */
function createRefresher(context: V2Context): AuditClient {
  return {
    unfinished: 'the refresh of a v2 key hangs',
    async run(prng) {
      let refreshedAt: number | undefined;
      let failureCount = 0;
      while (context.isRunning()) {
        // Use a new key after a failure. That request may still take effect, with the expiry from when it was sent.
        const key = `${context.options.directory}-refreshed-${failureCount}`;
        const [node, sentAt] = [choose(prng, context.nodes), systemClock.now()];
        const response = await context.send(node, {
          method: 'PUT',
          path: refreshedAt === undefined ? key : `${key}?refresh=true&prevExist=true`,
          body: `ttl=${ttlSeconds}${refreshedAt === undefined ? '&value=kept' : ''}`,
          timeoutMs: writeTimeoutMs,
        });
        if (response === undefined) failureCount += 1;
        else {
          const ageMs = Math.round(systemClock.now() - (refreshedAt ?? -Infinity));
          const value = response.body?.node?.value;
          if (response.body !== undefined && value !== 'kept')
            context.report(`a refresh via ${node.name} changed the value of the v2 key ${key}`);
          if (response.body === undefined && ageMs < 1_000 * ttlSeconds - clockSlackMs)
            context.report(
              `the v2 key ${key} with a TTL of ${ttlSeconds} s expired at most ${ageMs} ms after a refresh`,
            );
        }
        refreshedAt = response?.body === undefined ? undefined : sentAt;
        await hold(refreshPauseMs, context.signal);
      }
    },
  };
}
