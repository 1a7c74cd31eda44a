// Finds the CRDs that envtest installed at startup. They can stay for the next lease, because
// envtest updates existing CRDs. Only the request pattern distinguishes them from CRDs that a test
// creates as its first step.
import type { AuditedRequest } from './audit-log.js';

const crdResource = 'customresourcedefinitions';

/**
 * Recognizes envtest's pattern: it waits for the default namespace, reads and writes each CRD in
 * turn, and then polls discovery for their groups. A CRD that is written again later is excluded,
 * because envtest's update would not undo every change.
 */
export function findInstalledCrds(requests: readonly AuditedRequest[]): ReadonlySet<string> {
  const { names, rest } = findInitialCrdWrites(requests);
  const polledGroup = /^\/apis\/([^/?]+)\/[^/?]+(?:\?|$)/.exec(rest[0]?.uri ?? '')?.[1];
  if (![...names].some((name) => name.slice(name.indexOf('.') + 1) === polledGroup))
    return new Set();
  for (const { verb, resource, name = '' } of rest) {
    if (resource === crdResource && !/^(get|list|watch)$/.test(verb)) names.delete(name);
  }
  return names;
}

/**
 * Returns the CRDs that were read and written before any other work, and the requests after the
 * last of those writes.
 */
export function findInitialCrdWrites(requests: readonly AuditedRequest[]): {
  readonly names: Set<string>;
  readonly rest: readonly AuditedRequest[];
} {
  const names = new Set<string>();
  let lastReadName: string | undefined;
  let end = 0;
  for (const [i, { verb, resource, name }] of requests.entries()) {
    if (resource !== crdResource) {
      const isWaiting = resource === undefined || (resource === 'namespaces' && verb === 'get');
      if (names.size > 0 || !isWaiting) break;
    } else if (verb === 'get') {
      lastReadName = name;
    } else if (lastReadName !== undefined && (verb === 'create' || verb === 'update')) {
      names.add(lastReadName);
      lastReadName = undefined;
      end = i + 1;
    } else {
      break;
    }
  }
  return { names, rest: requests.slice(end) };
}
