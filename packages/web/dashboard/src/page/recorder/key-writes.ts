// Generates the statements of a test that replay and verify the user's changes to v2 keys. Does no I/O.
import type { Change } from '../actions/key-change.js';
import type { Step } from '../actions/steps.js';

/**
 * Adds the deletion of each key that had expired by the time of a later change. A test does not wait for that,
 * so the key could otherwise stand in the way of a directory with the same path.
 */
export function addExpiredKeys(steps: readonly Step[]): readonly Step[] {
  const expiries = new Map<string, number>();
  return steps.flatMap((step) => {
    if (step.order.kind !== 'write') return step;
    const { change } = step.order;
    const expired = [...expiries].filter(([, at]) => at <= step.at).map(([path]) => path);
    for (const path of [...expired, change.path]) expiries.delete(path);
    if ('ttl' in change) expiries.set(change.path, step.at + change.ttl * 1_000);
    const toDeletion = (path: string): Step => ({
      ...step,
      order: { kind: 'write', change: { kind: 'delete-directory', path } },
    });
    return [...expired.map(toDeletion), step];
  });
}

/**
 * `client` is the name for a new variable. The change loses its condition, because the test's store
 * has other indexes, and lacks the keys that were written outside the page.
 */
export function generateWrite(change: Change, client: string): readonly string[] {
  return [
    `await using ${client} = await cluster.client({ node: await cluster.waitFor.leader() });`,
    `await ${client}.keys.${generateCall(change)};`,
  ];
}

/** Returns assertions for the values that were not overwritten or deleted, and that cannot expire. */
export function generateValueChecks(changes: readonly Change[]): readonly string[] {
  const checks = changes.flatMap((change, index) => {
    const mayBeGone = changes.some(
      (other, otherIndex) =>
        `${change.path}/`.startsWith(`${other.path}/`) && (otherIndex > index || 'ttl' in other),
    );
    if (mayBeGone || !('value' in change)) return [];
    const read = `etcd.keys.get(${JSON.stringify(change.path)}, { quorum: true })`;
    return [`expect((await ${read}).node.value).toBe(${JSON.stringify(change.value)});`];
  });
  return checks.length === 0 ? [] : ['await using etcd = await cluster.client();', ...checks];
}

function generateCall(change: Change): string {
  const path = JSON.stringify(change.path);
  const ttl = 'ttl' in change ? `ttl: ${change.ttl}` : undefined;
  switch (change.kind) {
    case 'create':
    case 'edit':
      return `set(${path}, ${JSON.stringify(change.value)}${ttl === undefined ? '' : `, { ${ttl} }`})`;
    case 'create-directory':
      return `set(${path}, undefined, { dir: true${ttl === undefined ? '' : `, ${ttl}`} })`;
    case 'delete':
    case 'delete-directory':
      return `delete(${path}, { recursive: true }).catch((error) => expect(error.reason).toBe('Key not found'))`;
  }
}
