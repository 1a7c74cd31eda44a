// The v2 API does not list keys and directories whose name starts with an underscore. This file finds them through
// the requests that name them.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import { fetchDirectly } from '@corral/kit';

/** The cluster's own programs keep their data in these directories. */
const systemPaths = new Set(['/v2/keys/_coreos.com', '/v2/keys/_etcd']);
const deleteTimeoutMs = 10_000;

/**
 * Returns the URL paths of the hidden v2 keys and directories that the requests refer to, including any hidden
 * parent directories of a requested key.
 */
export function listHiddenPaths(requests: readonly EtcdRequestRecord[]): readonly string[] {
  const paths = requests
    .flatMap(({ isV2, keys = [] }) => (isV2 === true ? keys : []))
    .flatMap(({ from }) => {
      const names = Buffer.from(from, 'latin1').toString().split('/').filter(Boolean);
      const segments = names.map(encodeURIComponent);
      return names.flatMap((name, i) =>
        name.startsWith('_') ? `/${segments.slice(0, i + 1).join('/')}` : [],
      );
    });
  return [...new Set(paths)];
}

/**
 * Deletes the hidden keys and directories in `paths` that are directly in the v2 root, except for
 * `systemPaths`. Clearing the store misses them, because etcd does not list them. Throws if a deletion fails.
 */
export async function deleteHiddenPaths(member: string, paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    if (!/^\/v2\/keys\/[^/]+$/.test(path) || systemPaths.has(path)) continue;
    const signal = AbortSignal.timeout(deleteTimeoutMs);
    const response = await fetchDirectly(`${member}${path}?recursive=true`, {
      method: 'DELETE',
      signal,
    });
    await response.arrayBuffer();
    if (!response.ok && response.status !== 404)
      throw new Error(`cannot delete ${path} at ${member}: status ${response.status}`);
  }
}
