// An audited v2 client with one watch at a time, which is a stream or a series of long polls.
import { parseJson } from '@corral/etcd-client';
import { eventHistorySize } from '@corral/history-checker';
import { choose, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { StoreAddress } from '../workload/options.js';
import { hold } from '../workload/waits.js';
import { groupCount, retryDelayMs } from './context.js';
import type { AuditClient } from './context.js';
import type { Change } from './ledger.js';
import { isBelow, toV2Change } from './v2-context.js';
import type { V2Body, V2Context } from './v2-context.js';
import { WatchCursor } from './watch-cursor.js';

type Watch = { readonly key: string; readonly isRecursive: boolean; readonly cursor: WatchCursor };

const tickMs = 200;
const stalledProbesMax = 20;
const [stayMsMax, readPauseMsMax, probeTimeoutMs] = [12_000, 1_500, 5_000];

/** With `isComplete`, the client watches the whole directory. Otherwise it keeps changing its key. */
export function createV2Watcher(
  context: V2Context,
  nodes: readonly StoreAddress[],
  isComplete: boolean,
): AuditClient {
  return {
    unfinished: `a v2 watch via ${nodes.map(({ name }) => name).join(' or ')} does not get the last write`,
    isWatcher: true,
    async run(prng) {
      let watch = createWatch(context, prng, isComplete);
      while (!context.isHalted() && !isDone(context, watch)) {
        const node = choose(prng, nodes);
        const left = new AbortController();
        const supervision = supervise(context, node, watch, prng, left);
        const isCleared = await follow(context, node, watch, prng, left.signal);
        left.abort();
        await supervision;
        if (isCleared && isComplete && watch.cursor.next > context.ledger.revision)
          await context.restartLedger(node, probeTimeoutMs);
        const isChanging =
          !isComplete && context.isRunning() && watch.cursor.overdueChange === undefined;
        if (isCleared || isChanging) watch = createWatch(context, prng, isComplete);
        await hold(retryDelayMs, context.signal);
      }
    },
  };
}

function isDone(context: V2Context, { cursor }: Watch): boolean {
  return context.isLedgerComplete() && cursor.overdueChange === undefined;
}

function createWatch(context: V2Context, prng: Prng, isComplete: boolean): Watch {
  const { ledger, options } = context;
  const isRecursive = isComplete || prng.below(2) === 0;
  const part = isRecursive ? context.toGroup(prng.below(groupCount)) : context.chooseKey(prng);
  const key = isComplete ? options.directory : part;
  const matches = (change: Change): boolean =>
    isBelow(change.key, key) || change.children?.includes(key) === true;
  const scope = { name: `a v2 watch of ${key}`, matches, isComplete, hasPrevious: () => true };
  const offset = isComplete ? 0 : choose(prng, [0, prng.below(50), -prng.below(eventHistorySize)]);
  const start = Math.max(ledger.firstRevision, ledger.revision + offset) + 1;
  return { key, isRecursive, cursor: new WatchCursor(ledger, scope, start) };
}

/** Aborts `left` when the client should reconnect. It stays while the watch is behind, to reveal a stall. */
async function supervise(
  context: V2Context,
  node: StoreAddress,
  watch: Watch,
  prng: Prng,
  left: AbortController,
): Promise<void> {
  const { cursor } = watch;
  const leavesAt =
    systemClock.now() + (stayMsMax / (cursor.scope.isComplete ? 1 : 4)) * prng.next();
  cursor.resetProbes();
  while (!left.signal.aborted && !context.isHalted() && !isDone(context, watch)) {
    if (systemClock.now() >= leavesAt && cursor.overdueChange === undefined) break;
    // A proxy may send the probe to another member than the watch, so only the end of the check shows a stall there.
    if (context.options.members.includes(node)) {
      const options = { query: '', timeoutMs: probeTimeoutMs };
      const index = await context.read(node, context.toKey(0, 0), options);
      // The connection to a machine that has gone away may never report that.
      if (index === undefined) break;
      context.report(cursor.countProbe(node.name, index, stalledProbesMax));
    }
    await hold(tickMs, left.signal);
  }
  left.abort();
}

/** Receives events until the watch fails or `signal` aborts. Returns true if the next event has been discarded. */
async function follow(
  context: V2Context,
  node: StoreAddress,
  { key, isRecursive, cursor }: Watch,
  prng: Prng,
  signal: AbortSignal,
): Promise<boolean> {
  const isStream = cursor.scope.isComplete || prng.below(2) === 0;
  for (let next = 0; cursor.next > next && !signal.aborted;) {
    ({ next } = cursor);
    const path = `/v2/keys${key}?wait=true&waitIndex=${next}&recursive=${isRecursive}&stream=${isStream}`;
    const opened = await context.transport.open(node.url, { method: 'GET', path, signal });
    if (!opened.ok) return false;
    const { response, done } = opened;
    try {
      const index = Number(response.headers['x-etcd-index']);
      if (response.statusCode === 400 && index - next < eventHistorySize - 1)
        context.report(
          `${cursor.scope.name} via ${node.name} was rejected at index ${next}, although the store was only at index ${index}`,
        );
      if (response.statusCode !== 200) return response.statusCode === 400;
      for await (const line of readLines(response.setEncoding('utf8'))) {
        context.report(receive(context, node.name, cursor, line));
        if (context.isRunning() && prng.below(200) === 0)
          await hold(readPauseMsMax * prng.next(), signal);
      }
    } finally {
      done();
      response.destroy();
    }
  }
  return false;
}

function receive(
  context: V2Context,
  node: string,
  cursor: WatchCursor,
  line: string,
): string | undefined {
  const body: V2Body | undefined = parseJson(line);
  if (body === undefined)
    return `${cursor.scope.name} via ${node} got a malformed event: ${line.slice(0, 80)}`;
  const change = toV2Change(body);
  return cursor.receive(node, [change], change.revision) ?? findEarlyExpiry(context, body, change);
}

function findEarlyExpiry(
  { earliestExpiries }: V2Context,
  { action }: V2Body,
  { key, previous }: Change,
): string | undefined {
  if (action !== 'expire') return undefined;
  const earlyMs = (earliestExpiries.get(previous?.value ?? '') ?? Infinity) - systemClock.now();
  if (earlyMs === Infinity) return `the v2 key ${key} expired, although it had no TTL`;
  return earlyMs > 0
    ? `the v2 key ${key} expired at least ${Math.round(earlyMs)} ms early`
    : undefined;
}

/** Yields the complete lines. A broken connection ends them like the end of the response. */
async function* readLines(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = '';
  try {
    for await (const chunk of chunks) {
      const lines = `${rest}${chunk}`.split('\n');
      rest = lines.pop() ?? '';
      yield* lines;
    }
  } catch {
    return;
  }
}
