// Measures the built checker on valid histories, in which half of the requests are reads and 2% get no response.
// Run after the build:
//   node packages/harness/history-checker/bench/checker-bench.js
import { seededPrng } from '@corral/kit';
import { checkHistory } from '@corral/history-checker';

/** @import { Action, Outcome } from '@corral/history-checker' */

/**
 * Request number `time` takes effect at that time. Clients overlap, but each has only one request
 * in flight.
 *
 * @param {number} count @param {number} clients @param {number} keys
 */
function makeHistory(count, clients, keys) {
  const random = seededPrng(1);
  const nodes = new Map();
  const operations = [];
  for (let time = 1; time <= count; time += 1) {
    const key = `/k${random.below(keys)}`;
    const isRead = random.below(2) === 0;
    const isLost = random.below(50) === 0;
    const previous = nodes.get(key);
    /** @type {Action} */
    let action = { kind: 'get', quorum: true };
    if (!isRead) {
      action = { kind: 'set', value: `v${time}` };
      const takesEffect = !isLost || random.below(2) === 0;
      if (takesEffect)
        nodes.set(key, { value: `v${time}`, modifiedIndex: time, createdIndex: time });
    }
    const node = nodes.get(key);
    /** @type {Outcome} */
    let outcome = { kind: 'ok', node, previous: isRead ? undefined : previous };
    if (node === undefined) outcome = { kind: 'refused', reason: 'not-found', index: undefined };
    if (isLost) outcome = { kind: 'unknown' };
    operations.push({
      client: isLost ? clients + time : time % clients,
      key,
      action,
      invokedAt: time - (random.next() * clients) / 2,
      returnedAt: isLost ? undefined : time + (random.next() * clients) / 2,
      outcome,
    });
  }
  return { operations: operations.sort((a, b) => a.invokedAt - b.invokedAt), marks: [] };
}

for (const [count, clients, keys] of /** @type {const} */ ([
  [100_000, 64, 1],
  [1_000_000, 64, 1_000],
  [1_000_000, 64, 1],
])) {
  const history = makeHistory(count, clients, keys);
  const seconds = [1, 2, 3].map(() => {
    const startUsage = process.cpuUsage();
    const { kind } = checkHistory(history);
    if (kind !== 'linearizable') throw new Error(`a valid history got the verdict ${kind}`);
    const { user, system } = process.cpuUsage(startUsage);
    return (user + system) / 1e6;
  });
  const median = seconds.sort((a, b) => a - b)[1] ?? NaN;
  console.log(
    `${count} operations, ${clients} clients, ${keys} keys: ${median.toFixed(1)} s of CPU, ` +
      `${Math.round(count / median)} operations per second`,
  );
}
