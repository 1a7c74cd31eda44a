// Finds the CRDs that envtest has installed at its start. They can stay for the next lease, since envtest updates those
// that exist. Only the requests tell them from those that a test creates first thing.
import type { Audited } from './audit-log.js';

/**
 * envtest waits for the default namespace, then reads and writes one CRD after the other, then polls discovery. A CRD
 * that is written after that does not count: an update would not undo all of it.
 */
export function installedBy(requests: readonly Audited[]): ReadonlySet<string> {
  const names = new Set<string>();
  let isStart = true;
  let read: string | undefined;
  for (const { verb, resource, name } of requests) {
    if (resource !== 'customresourcedefinitions') {
      const isWaiting = resource === undefined || (resource === 'namespaces' && verb === 'get');
      isStart &&= names.size === 0 && isWaiting;
    } else if (verb === 'get') {
      read = name;
    } else if (isStart && read !== undefined && (verb === 'create' || verb === 'update')) {
      names.add(read);
      read = undefined;
    } else {
      isStart = false;
      if (name !== undefined && verb !== 'watch' && verb !== 'list') names.delete(name);
    }
  }
  return names;
}
