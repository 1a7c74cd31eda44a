// Finds the CRDs that envtest has installed at its start, in the server's audit log. They can stay for the next lease,
// since envtest updates those that exist. The store cannot tell them from those that a test creates first thing.
import { createReadStream, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { ownUser } from '../control-plane/api.js';

export type Audited = {
  readonly verb: string;
  readonly objectRef?: { readonly resource?: string; readonly name?: string };
};

const policy = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  // At the first stage the order is that of the requests.
  omitStages: ['ResponseStarted', 'ResponseComplete', 'Panic'],
  rules: [
    { level: 'None', users: ['system:apiserver', 'system:kube-aggregator', ownUser] },
    { level: 'Metadata' },
  ],
};

export class InstalledCrds {
  readonly #policy: string;
  readonly #log: string;

  constructor(folder: string) {
    this.#policy = join(folder, 'audit-policy.json');
    this.#log = join(folder, 'audit.log');
  }

  /** Writes the policy, and gives the flags with which a server keeps the log. */
  writeFlags(): Readonly<Record<string, string>> {
    writeFileSync(this.#policy, JSON.stringify(policy));
    writeFileSync(this.#log, '');
    return { 'audit-policy-file': this.#policy, 'audit-log-path': this.#log };
  }

  forget(): void {
    truncateSync(this.#log);
  }

  /** Their names, since `forget`. Undefined where the server had no request. */
  async read(): Promise<ReadonlySet<string> | undefined> {
    const requests: Audited[] = [];
    for await (const line of createInterface(createReadStream(this.#log))) {
      const { verb, objectRef } = JSON.parse(line) as Audited;
      requests.push({ verb, ...(objectRef && { objectRef }) });
    }
    return requests.length === 0 ? undefined : installedBy(requests);
  }
}

/**
 * envtest waits for the default namespace, then reads and writes one CRD after the other, then polls discovery. A CRD
 * that is written after that does not count: an update would not undo all of it.
 */
export function installedBy(requests: readonly Audited[]): ReadonlySet<string> {
  const names = new Set<string>();
  let isStart = true;
  let read: string | undefined;
  for (const { verb, objectRef: { resource, name } = {} } of requests) {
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
