// Collects the object changes of one run. Decides what counts as a change, and limits how many are
// kept.
import type { WatchEvent } from '@corral/etcd-client/v3';
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';
import { notObserved, observed } from '@corral/kit';
import type { MissingObservation, Observation } from '@corral/kit';
import {
  crdKeyPrefix,
  isAutoRegistered,
  isHeartbeatLease,
  isWrittenByServer,
  tryParseObject,
  parseStoredObject,
} from './stored-objects.js';
import type { StoredObject } from './stored-objects.js';

/** The changes to an API server's objects in order, or the reason why some of them are unknown. */
export type ObservedChanges = Observation<readonly ObjectChange[]>;

const changesMax = 20_000;
/**
 * The maximum total size of the recorded objects. Beyond it, only the fields that identify each object are
 * kept, which is enough to detect duplicate objects.
 */
const bytesMax = 64 * 1024 * 1024;
const omissionReason =
  'a run wrote more than 64 MiB, so only the names of its objects were recorded';
/** The keys under which the server allocates IP addresses and ports for services. */
const allocationKeyPattern = /^(ranges|ipaddresses)\//;

export class Recording {
  #changes: Observation<ObjectChange[]> = observed([]);
  #byteCount = 0;
  /**
   * The API servers being recorded, by key prefix. `isInSetup` is true until a server stores
   * something other than a CRD.
   */
  readonly #servers = new Map<string, { isInSetup: boolean }>();

  /** The key prefixes of the API servers being recorded. */
  get prefixes(): readonly string[] {
    return [...this.#servers.keys()];
  }

  /** Returns the changes so far, and forgets them. An incomplete recording stays incomplete. */
  take(): ObservedChanges {
    this.#byteCount = 0;
    return this.#changes.kind === 'present'
      ? observed(this.#changes.value.splice(0))
      : this.#changes;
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

  /** Marks the recording as incomplete. The first reason is kept, because later ones may be its consequences. */
  invalidate(reason: string, details: Pick<MissingObservation, 'isTransient'> = {}): void {
    if (this.#changes.kind === 'present') this.#changes = { ...notObserved(reason), ...details };
  }

  add(event: WatchEvent, timestamp: number): void {
    const { kv, previous } = event;
    const prefix = kv.key.slice(0, kv.key.indexOf('/', 1) + 1);
    const key = kv.key.slice(prefix.length);
    const server = this.#servers.get(prefix);
    if (server === undefined) return;
    if (isHeartbeatLease(prefix, key) || allocationKeyPattern.test(key)) return;
    const type = getChangeType(event);
    const value = (type === 'deleted' ? previous : kv)?.value;
    const stored = parseStoredObject(value ?? '');
    if (stored === 'unreadable') {
      this.invalidate(
        value === undefined
          ? 'etcd had compacted the last state of a deleted object'
          : 'the API server encrypts its objects, or does not store them as JSON',
      );
      return;
    }
    if (stored === undefined || isAutoRegistered(stored)) return;
    if (type !== 'deleted' && isWrittenByServer(stored)) return;
    const isCrd = key.startsWith(crdKeyPrefix);
    if (isCrd && (server.isInSetup || (type === 'changed' && hasSameSpec(stored, event)))) return;
    server.isInSetup = false;
    this.#append({ at: timestamp, type, object: trimObject(stored, isCrd) });
  }

  #append(change: ObjectChange): void {
    if (this.#changes.kind === 'missing') return;
    const changes = this.#changes.value;
    const wasFull = this.#byteCount > bytesMax;
    this.#byteCount += JSON.stringify(change.object).length;
    changes.push(wasFull ? omitFields(change) : change);
    // When the size limit is first exceeded, strip the objects that were recorded earlier too. This frees
    // memory, which matters because a search keeps the recordings of all its runs.
    if (!wasFull && this.#byteCount > bytesMax) this.#changes = observed(changes.map(omitFields));
    if (changes.length > changesMax)
      this.invalidate('a run changed objects more than 20,000 times');
  }
}

function omitFields({ at, type, object }: ObjectChange): ObjectChange {
  const { apiVersion, kind } = object;
  const { name, namespace, generateName } = object.metadata;
  const metadata = { name, ...(namespace && { namespace }), ...(generateName && { generateName }) };
  return { at, type, omissionReason, object: { apiVersion, kind, metadata } };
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
