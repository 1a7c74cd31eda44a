// Collects the object changes of one run. Decides what counts as a change, and limits how many are
// kept.
import type { WatchEvent } from '@corral/etcd-client/v3';
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';
import {
  crdKeyPrefix,
  isAutoRegistered,
  isHeartbeatLease,
  isWrittenByServer,
  tryParseObject,
  parseStoredObject,
} from './stored-objects.js';
import type { StoredObject } from './stored-objects.js';

const [changesMax, bytesMax] = [20_000, 64 * 1024 * 1024];
/** The keys under which the server allocates IP addresses and ports for services. */
const allocationKeyPattern = /^(ranges|ipaddresses)\//;

export class Recording {
  #changes: ObjectChange[] | undefined = [];
  #byteCount = 0;
  /**
   * The API servers being recorded, by key prefix. `isInSetup` is true until a server stores
   * something other than a CRD.
   */
  readonly #servers = new Map<string, { isInSetup: boolean }>();

  /** Undefined if the recording is incomplete. */
  get changes(): readonly ObjectChange[] | undefined {
    return this.#changes;
  }

  /** The key prefixes of the API servers being recorded. */
  get prefixes(): readonly string[] {
    return [...this.#servers.keys()];
  }

  /** Returns the changes so far, and forgets them. An incomplete recording stays incomplete. */
  take(): readonly ObjectChange[] | undefined {
    this.#byteCount = 0;
    return this.#changes?.splice(0);
  }

  /**
   * Starts recording the API server with this key prefix. `skipsFirstCrds` ignores the CRDs that
   * envtest installs at startup, because they are created in one run but already exist in the next.
   */
  include(prefix: string, { skipsFirstCrds }: { readonly skipsFirstCrds: boolean }): void {
    if (!this.#servers.has(prefix)) this.#servers.set(prefix, { isInSetup: skipsFirstCrds });
  }

  exclude(prefix: string): void {
    this.#servers.delete(prefix);
  }

  invalidate(): void {
    this.#changes = undefined;
  }

  add(event: WatchEvent, timestamp: number): void {
    const { kv, previous } = event;
    const prefix = kv.key.slice(0, kv.key.indexOf('/', 1) + 1);
    const key = kv.key.slice(prefix.length);
    const server = this.#servers.get(prefix);
    if (this.#changes === undefined || server === undefined) return;
    if (isHeartbeatLease(prefix, key) || allocationKeyPattern.test(key)) return;
    const type = getChangeType(event);
    const stored = parseStoredObject((type === 'deleted' ? previous : kv)?.value ?? '');
    if (stored === 'unreadable') {
      this.invalidate();
      return;
    }
    if (stored === undefined || isAutoRegistered(stored)) return;
    if (type !== 'deleted' && isWrittenByServer(stored)) return;
    const isCrd = key.startsWith(crdKeyPrefix);
    if (isCrd && (server.isInSetup || (type === 'changed' && hasSameSpec(stored, event)))) return;
    server.isInSetup = false;
    const object = trimObject(stored, isCrd);
    this.#byteCount += JSON.stringify(object).length;
    this.#changes.push({ at: timestamp, type, object });
    if (this.#changes.length > changesMax || this.#byteCount > bytesMax) this.invalidate();
  }
}

function getChangeType({ type, kv }: WatchEvent): ObjectChange['type'] {
  if (type === 'delete') return 'deleted';
  return kv.version === 1 ? 'created' : 'changed';
}

/**
 * Whether a CRD update left the spec unchanged. Such status-only updates come from the API server
 * itself, and are ignored.
 */
function hasSameSpec({ metadata }: StoredObject, { previous }: WatchEvent): boolean {
  return tryParseObject(previous?.value ?? '')?.metadata.generation === metadata.generation;
}

function trimObject(stored: StoredObject, isCrd: boolean): ObjectChange['object'] {
  const { managedFields: _, ...metadata } = stored.metadata;
  const { apiVersion, kind } = stored;
  if (!isCrd) return { ...stored, metadata };
  // For a CRD, keep only its identity. Even its annotations are dropped, because one of them may
  // contain the whole manifest.
  return {
    apiVersion,
    kind,
    metadata: { name: metadata.name, ...(metadata.uid && { uid: metadata.uid }) },
  };
}
