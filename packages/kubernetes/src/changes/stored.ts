// Objects as an API server stores them in JSON, and which of them are the server's own.
import type { ObjectChange } from '@corral/witness/kubernetes';

export type Stored = ObjectChange['object'] & {
  readonly metadata: {
    readonly generation?: number;
    readonly labels?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly { readonly manager?: string }[];
  };
};

export const jsonStorage = { 'storage-media-type': 'application/json' };
/** Keys in this package are relative to the prefix of their server. */
export const crdKeys = 'apiextensions.k8s.io/customresourcedefinitions/';
/** Of the API server that KUBECONFIG names. */
export const ownPrefix = '/registry/';
const serversLeases =
  /^(masterleases\/|peerserverleases\/|leases\/kube-system\/(kube-)?apiserver-)/;
const nodesLeases = /^leases\/kube-node-lease\/node-[123]$/;
const ownManagers =
  /^(kube-apiserver|api-priority-and-fairness-|kubernetes-service-cidr-controller)/;

/** Its owner, the server or one of our nodes, renews it and would be in trouble with an older version. */
export function isRenewed(prefix: string, key: string): boolean {
  return serversLeases.test(key) || (prefix === ownPrefix && nodesLeases.test(key));
}

/** `unreadable`: it is not JSON. Undefined: it is JSON, but no object of the API. */
export function parseStored(value: string): Stored | 'unreadable' | undefined {
  let parsed: Partial<Stored> | null;
  try {
    parsed = JSON.parse(value) as Partial<Stored> | null;
  } catch {
    return 'unreadable';
  }
  const names = [parsed?.apiVersion, parsed?.kind, parsed?.metadata?.name];
  return names.every((name) => typeof name === 'string') ? (parsed as Stored) : undefined;
}

export function objectIn(value: string): Stored | undefined {
  const parsed = parseStored(value);
  return parsed === 'unreadable' ? undefined : parsed;
}

/** No client has set a field of it. */
export function isWrittenByServer({ metadata }: Stored): boolean {
  const { managedFields = [] } = metadata;
  if (managedFields.length === 0) return false;
  return managedFields.every(({ manager = '' }) => ownManagers.test(manager));
}

/** The server creates and deletes such an APIService along with the CRDs of its group. */
export function isAutoRegistered({ kind, metadata }: Stored): boolean {
  return (
    kind === 'APIService' && 'kube-aggregator.kubernetes.io/automanaged' in (metadata.labels ?? {})
  );
}
