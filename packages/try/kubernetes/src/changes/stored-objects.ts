// Parses objects as an API server stores them in JSON, and recognizes those that the server manages
// itself.
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';

export type StoredObject = ObjectChange['object'] & {
  readonly metadata: {
    readonly generation?: number;
    readonly labels?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly { readonly manager?: string }[];
  };
};

export const jsonStorageFlags = { 'storage-media-type': 'application/json' };
/** The etcd key prefix of CRDs. Like other keys in this package, it is relative to the API server's own prefix. */
export const crdKeyPrefix = 'apiextensions.k8s.io/customresourcedefinitions/';
/** The key prefix of the API server that KUBECONFIG points to. */
export const mainServerPrefix = '/registry/';
const serverLeasePattern =
  /^(masterleases\/|peerserverleases\/|leases\/kube-system\/(kube-)?apiserver-)/;
const nodeLeasePattern = /^leases\/kube-node-lease\/node-[123]$/;
const serverManagerPattern =
  /^(kube-apiserver|api-priority-and-fairness-|kubernetes-service-cidr-controller)/;

/**
 * Whether the key is a lease that the server or a fake node keeps renewing. Restoring an older
 * version would disrupt its owner.
 */
export function isHeartbeatLease(prefix: string, key: string): boolean {
  return (
    serverLeasePattern.test(key) || (prefix === mainServerPrefix && nodeLeasePattern.test(key))
  );
}

/**
 * Parses a value from etcd. Returns `unreadable` if `value` is not JSON, and undefined if it is JSON but not an
 * API object.
 */
export function parseStoredObject(value: string): StoredObject | 'unreadable' | undefined {
  let parsed: Partial<StoredObject> | null;
  try {
    parsed = JSON.parse(value) as Partial<StoredObject> | null;
  } catch {
    return 'unreadable';
  }
  const names = [parsed?.apiVersion, parsed?.kind, parsed?.metadata?.name];
  return names.every((name) => typeof name === 'string') ? (parsed as StoredObject) : undefined;
}

export function tryParseObject(value: string): StoredObject | undefined {
  const parsed = parseStoredObject(value);
  return parsed === 'unreadable' ? undefined : parsed;
}

/** Whether only the server itself has set the object's fields. */
export function isWrittenByServer({ metadata }: StoredObject): boolean {
  const { managedFields = [] } = metadata;
  if (managedFields.length === 0) return false;
  return managedFields.every(({ manager = '' }) => serverManagerPattern.test(manager));
}

/** Whether the object is an APIService that the server creates and deletes along with the CRDs of its group. */
export function isAutoRegistered({ kind, metadata }: StoredObject): boolean {
  return (
    kind === 'APIService' && 'kube-aggregator.kubernetes.io/automanaged' in (metadata.labels ?? {})
  );
}

/**
 * Whether a reset must leave an object alone, because the API server itself maintains it. The server creates and
 * updates some objects after it reports ready, so a snapshot may have missed them. `isNew` means that the object is
 * not in the snapshot.
 */
export function isManagedByServer(key: string, value: string, isNew: boolean): boolean {
  const object = tryParseObject(value);
  if (object === undefined) return false;
  if (isAutoRegistered(object)) return true;
  const mayBeLateWrite = isNew
    ? !key.startsWith('ipaddresses/')
    : /^(flowschemas|servicecidrs)\//.test(key);
  return mayBeLateWrite && isWrittenByServer(object);
}
