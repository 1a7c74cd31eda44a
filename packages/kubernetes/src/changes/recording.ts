// The changes of one run: what counts as one, and how many are kept.
import type { WatchEvent } from '@corral/etcd-client/v3';
import type { ObjectChange } from '@corral/witness/kubernetes';
import {
  crdKeys,
  isAutoRegistered,
  isRenewed,
  isWrittenByServer,
  objectIn,
  parseStored,
} from './stored.js';
import type { Stored } from './stored.js';

const [changesMax, bytesMax] = [20_000, 64 * 1024 * 1024];
/** What the server allocates for services. */
const allocationKeys = /^(ranges|ipaddresses)\//;

export class Recording {
  #changes: ObjectChange[] | undefined = [];
  #bytes = 0;
  /** The prefixes that count. In set-up, a server has got nothing but CRDs so far. */
  readonly #servers = new Map<string, { isInSetUp: boolean }>();

  /** Undefined where they are not all known. */
  get changes(): readonly ObjectChange[] | undefined {
    return this.#changes;
  }

  /** `skipsFirstCrds`: those that envtest installs are created in one run and already there in the next. */
  include(prefix: string, { skipsFirstCrds }: { readonly skipsFirstCrds: boolean }): void {
    if (!this.#servers.has(prefix)) this.#servers.set(prefix, { isInSetUp: skipsFirstCrds });
  }

  exclude(prefix: string): void {
    this.#servers.delete(prefix);
  }

  giveUp(): void {
    this.#changes = undefined;
  }

  add(event: WatchEvent, at: number): void {
    const { kv, previous } = event;
    const prefix = kv.key.slice(0, kv.key.indexOf('/', 1) + 1);
    const key = kv.key.slice(prefix.length);
    const server = this.#servers.get(prefix);
    if (this.#changes === undefined || server === undefined) return;
    if (isRenewed(prefix, key) || allocationKeys.test(key)) return;
    const type = typeOf(event);
    const stored = parseStored((type === 'deleted' ? previous : kv)?.value ?? '');
    if (stored === 'unreadable') {
      this.giveUp();
      return;
    }
    if (stored === undefined || isAutoRegistered(stored)) return;
    if (type !== 'deleted' && isWrittenByServer(stored)) return;
    const isCrd = key.startsWith(crdKeys);
    if (isCrd && (server.isInSetUp || (type === 'changed' && hasSameSpec(stored, event)))) return;
    server.isInSetUp = false;
    const object = trimmed(stored, isCrd);
    this.#bytes += JSON.stringify(object).length;
    this.#changes.push({ at, type, object });
    if (this.#changes.length > changesMax || this.#bytes > bytesMax) this.giveUp();
  }
}

function typeOf({ type, kv }: WatchEvent): ObjectChange['type'] {
  if (type === 'delete') return 'deleted';
  return kv.version === 1 ? 'created' : 'changed';
}

/** The status of a CRD is the server's business. */
function hasSameSpec({ metadata }: Stored, { previous }: WatchEvent): boolean {
  return objectIn(previous?.value ?? '')?.metadata.generation === metadata.generation;
}

function trimmed(stored: Stored, isCrd: boolean): ObjectChange['object'] {
  const { managedFields: _, ...metadata } = stored.metadata;
  const { apiVersion, kind } = stored;
  if (!isCrd) return { ...stored, metadata };
  // An annotation may hold the whole body again.
  return {
    apiVersion,
    kind,
    metadata: { name: metadata.name, ...(metadata.uid && { uid: metadata.uid }) },
  };
}
