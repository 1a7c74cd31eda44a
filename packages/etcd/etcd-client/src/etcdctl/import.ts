// The `import` command, which copies the keys of an etcd 0.4 snapshot (its store as JSON) into a
// cluster. Hidden directories are imported only if they are named, and empty directories are
// skipped. Short TTLs are extended so that a key survives until its owner renews it (etcd 2.3
// documentation, 04_to_2_snapshot_migration.md).
import { TooLargeError, decodeText, errorMessage, readLimited, systemClock } from '@corral/kit';
import { parseJson } from '../responses.js';
import { readNumber } from './flags.js';
import { EtcdctlExitError } from './context.js';
import type { CommandContext } from './context.js';

type SnapshotNode = {
  readonly value: string;
  /** Milliseconds since the epoch, or undefined if the node never expires. */
  readonly expiresAtMs: number | undefined;
  /** The children of a directory by name, or undefined for a key. */
  readonly children: ReadonlyMap<string, SnapshotNode> | undefined;
};

type SnapshotKey = {
  readonly key: string;
  readonly value: string;
  readonly ttl: number | undefined;
};

const ttlSecondsMin = 300;
const snapshotBytesMax = 256 * 1024 * 1024;

export async function runImport(context: CommandContext): Promise<number> {
  const { parsed, client, stdout, stderr } = context;
  const path = parsed.flags.get('snap')?.[0] ?? '';
  const clients = Math.max(1, readNumber(parsed, 'c', 10));
  const root = await readSnapshot(path, context.signal);
  await context.sync();
  stdout(`starting to import snapshot ${path} with ${clients} clients\n`);
  const keys = [...walkKeys(root, '/', stderr)];
  for (const hidden of parsed.flags.get('hidden') ?? []) {
    const node = findNode(root, hidden);
    if (node === undefined)
      throw new EtcdctlExitError(4, `Error:  100: Key not found (${hidden})\n`);
    for (const key of walkKeys(node, hidden, stderr)) keys.push(key);
  }
  const pendingKeys = keys.values();
  const copy = async (): Promise<void> => {
    for (const { key, value, ttl } of pendingKeys) {
      stderr(`copying key: ${key}\n`);
      const isTtlShort = ttl !== undefined && ttl < ttlSecondsMin;
      if (isTtlShort) stderr(`extending key ${key}'s ttl to ${ttlSecondsMin} seconds\n`);
      try {
        await client.keys.set(key, value, {
          ttl: isTtlShort ? ttlSecondsMin : ttl,
          signal: context.signal,
        });
      } catch (error) {
        throw new EtcdctlExitError(1, `failed to copy key: ${errorMessage(error)}\n`);
      }
    }
  };
  await Promise.all(Array.from({ length: clients }, copy));
  stdout(`finished importing ${keys.length} keys\n`);
  return 0;
}

async function readSnapshot(path: string, signal: AbortSignal): Promise<SnapshotNode> {
  if (path === '') throw importError('no snapshot file provided (use --snap)');
  const text = await readLimited(path, snapshotBytesMax, { signal }).then(
    decodeText,
    (error: unknown) => {
      signal.throwIfAborted();
      const detail = error instanceof TooLargeError ? `: ${error.message}` : '';
      throw importError(`cannot read snapshot file ${path}${detail}`);
    },
  );
  const root = parseJson(text)?.['Root'];
  if (typeof root !== 'object' || root === null) {
    throw importError('cannot recover the snapshot file: it is not a JSON object with a "Root"');
  }
  return parseNode(root);
}

function importError(text: string): EtcdctlExitError {
  return new EtcdctlExitError(1, `${text}\n`);
}

function parseNode(json: object): SnapshotNode {
  const fields = json as Readonly<Record<string, unknown>>;
  const { Value: value, ExpireTime: expires, Children: children } = fields;
  const expiresAtMs = typeof expires === 'string' ? Date.parse(expires) : Number.NaN;
  return {
    value: typeof value === 'string' ? value : '',
    // Go's zero time (year 1) means that the node never expires.
    expiresAtMs: expiresAtMs > 0 ? expiresAtMs : undefined,
    children:
      typeof children === 'object' && children !== null
        ? new Map(Object.entries(children).map(([name, child]) => [name, parseChild(child)]))
        : undefined,
  };
}

function parseChild(json: unknown): SnapshotNode {
  if (typeof json === 'object' && json !== null) return parseNode(json);
  throw importError('cannot recover the snapshot file: one of its nodes is not a JSON object');
}

/** Finds the node at `path`, even if it is hidden. */
function findNode(root: SnapshotNode, path: string): SnapshotNode | undefined {
  let node: SnapshotNode | undefined = root;
  for (const name of path.split('/').filter((segment) => segment !== '')) {
    node = node?.children?.get(name);
  }
  return node;
}

/** Yields the keys at and below `node`, sorted by name. Hidden descendants are skipped. */
function* walkKeys(
  node: SnapshotNode,
  path: string,
  log: (text: string) => void,
): Generator<SnapshotKey, void, undefined> {
  if (node.children === undefined) {
    const remainingMs = (node.expiresAtMs ?? 0) - systemClock.wallTime();
    const ttl = node.expiresAtMs === undefined ? undefined : Math.ceil(remainingMs / 1_000);
    yield { key: path, value: node.value, ttl };
    return;
  }
  log(`entering dir: ${path}\n`);
  const children = [...node.children].sort(([a], [b]) => (a < b ? -1 : 1));
  for (const [name, child] of children) {
    if (!name.startsWith('_')) yield* walkKeys(child, `${path.replace(/\/+$/, '')}/${name}`, log);
  }
}
