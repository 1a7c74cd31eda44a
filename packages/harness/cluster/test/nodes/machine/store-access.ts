// Reads and writes keys on a node, and builds a store that never syncs its files.
import { expect } from 'vitest';
import { buildComponent, findWorkingTree } from '../../../src/client/dev/build.js';
import { findComponent } from '../../../src/model/installation/components.js';
import type { NodeHandle } from '../../../src/model/runtime/runtime.js';

type KeyNode = { key: string; expiration?: string; nodes?: readonly KeyNode[] };

/** With this seed, the first log segment loses all of its unsynced writes. */
export const totalLossSeed = 1;

/** Rejects unless the write is acknowledged. */
export async function put(
  node: NodeHandle,
  key: string,
  fields: Readonly<Record<string, string>> = {},
  signal = AbortSignal.timeout(30_000),
): Promise<KeyNode> {
  const body = new URLSearchParams({ value: 'x', ...fields });
  const url = `${node.clientUrls[0]}/v2/keys${key}`;
  const response = await fetch(url, { method: 'PUT', body, signal });
  const text = await response.text();
  if (!response.ok) throw new Error(`PUT ${key}: ${response.status} ${text}`);
  return (JSON.parse(text) as { node: KeyNode }).node;
}

/** A linearizable read. */
export async function listKeys(node: NodeHandle, dir: string): Promise<readonly string[]> {
  const url = `${node.clientUrls[0]}/v2/keys${dir}?quorum=true`;
  const response = await fetch(url, { signal: AbortSignal.timeout(30_000) });
  const text = await response.text();
  if (response.status === 404) return [];
  if (!response.ok) throw new Error(`GET ${dir}: ${response.status} ${text}`);
  return ((JSON.parse(text) as { node: KeyNode }).node.nodes ?? []).map(({ key }) => key);
}

let unsyncedStore: Promise<string> | undefined;

/**
 * Returns what `corral dev kv-raft` builds, without O_DSYNC and datasync() in disk-fs.ts. It also does
 * not mark the end of its log, or it would notice the loss and refuse to start.
 */
export function buildUnsyncedStore(): Promise<string> {
  const tree = findWorkingTree(import.meta.dirname);
  unsyncedStore ??= buildComponent(findComponent('kv-raft'), tree).then(({ text }) => {
    const [flag, call] = [/ \| constants\S*\.O_DSYNC/, 'handle.datasync()'];
    const mark = 'logEndMarker.advance(';
    expect([flag.test(text), text.includes(call), text.includes(mark)]).toEqual([true, true, true]);
    return text
      .replace(flag, '')
      .replace(call, 'Promise.resolve()')
      .replace(mark, 'logEndMarker.close(');
  });
  return unsyncedStore;
}
