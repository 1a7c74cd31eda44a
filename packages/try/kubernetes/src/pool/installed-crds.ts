// Finds the CRDs that envtest installed at startup. A pooled server can keep these CRDs for the next test run,
// because envtest updates existing CRDs. They are recognized by the sequence of envtest's requests, since
// nothing else distinguishes them from CRDs that a test creates as its first step.
import type { AuditedRequest } from './audit-log.js';

const crdResource = 'customresourcedefinitions';

/**
 * Returns the names of the CRDs that envtest installed. envtest waits for the default namespace,
 * reads and writes each CRD in turn, and then polls discovery. A CRD that is modified later is
 * excluded, because envtest's next update might not undo the change.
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
 * Finds the CRDs that were read and then written at the very start of `requests`. Returns their
 * names, and the requests that follow the last such write.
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
