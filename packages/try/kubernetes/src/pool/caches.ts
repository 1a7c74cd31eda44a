// Waits until an API server's caches reflect a reset, which was written directly to the store.
import { poll, systemClock } from '@corral/kit';
import { crdKeyPrefix, tryParseObject } from '../changes/stored-objects.js';
import { KubernetesApiError } from '../control-plane/api.js';
import type { KubernetesApi } from '../control-plane/api.js';
import type { RestoredObject } from '../control-plane/baseline.js';
import type { AuditedRequest } from './audit-log.js';

type Resource = { readonly name: string; readonly kind: string };
type Crd = {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly plural: string };
    readonly versions: readonly { readonly name: string }[];
  };
};

/** Admission controllers cache lookups of these resources for 30 s, and that cache cannot be cleared. */
const admissionCachedResourcePattern = /^(limitranges|resourcequotas)$/;
/** Admission controllers recompile these policies once a second. */
const admissionPolicyPattern = /^(validating|mutating)admissionpolic/;
const policyRefreshMs = 1_200;
const removalTimeoutMs = 10_000;

/** Waits until both the server's watch caches and its API discovery reflect the restored objects. */
export async function waitForCaches(
  api: KubernetesApi,
  restored: readonly RestoredObject[],
  signal: AbortSignal,
): Promise<void> {
  const crds = restored.filter(({ key }) => key.startsWith(crdKeyPrefix));
  await Promise.all(
    crds.map(({ value }) => waitForCrdRemoval(api, JSON.parse(value) as Crd, signal)),
  );
  const kinds = new Map<string, { apiVersion: string; kind: string; revision: number }>();
  for (const { key, value, revision } of restored) {
    const object = key.startsWith(crdKeyPrefix) ? undefined : tryParseObject(value);
    if (object !== undefined)
      kinds.set(`${object.apiVersion} ${object.kind}`, { ...object, revision });
  }
  await Promise.all(
    [...kinds.values()].map(async ({ apiVersion, kind, revision }) => {
      const resource = (await listResources(api, apiVersion)).find(
        (candidate) => candidate.kind === kind && !candidate.name.includes('/'),
      );
      if (resource === undefined) return;
      // Wait until the API server's watch cache has reached `revision`, by sending a list request that blocks
      // until then. The server's own informers get their data from that cache.
      const query = `resourceVersion=${revision}&fieldSelector=metadata.name=none`;
      await api.askForText('GET', `${getApiPath(apiVersion)}/${resource.name}?${query}`);
    }),
  );
}

/**
 * Waits until admission controllers have dropped the policies that `requests` wrote. Rejects if a request wrote
 * a quota or a limit range, because these stay cached for too long. Call this after `waitForCaches`.
 */
export async function waitForAdmission(
  requests: readonly AuditedRequest[],
  signal: AbortSignal,
): Promise<void> {
  const hasWritten = (resources: RegExp): boolean =>
    requests.some(
      ({ verb, resource = '' }) => /^(create|update|patch)$/.test(verb) && resources.test(resource),
    );
  if (hasWritten(admissionCachedResourcePattern))
    throw new Error('admission controllers may have cached a quota or a limit range');
  if (hasWritten(admissionPolicyPattern)) await systemClock.sleep(policyRefreshMs, { signal });
}

/**
 * Waits until a deleted CRD has left API discovery. Otherwise a test that reinstalls the CRD would
 * mistake the stale entry for its own.
 */
async function waitForCrdRemoval(
  api: KubernetesApi,
  { spec }: Crd,
  signal: AbortSignal,
): Promise<void> {
  const isGone = async (): Promise<true | undefined> => {
    for (const version of spec.versions.map(({ name }) => `${spec.group}/${name}`)) {
      const resources = await listResources(api, version);
      if (resources.some(({ name }) => name === spec.names.plural)) return undefined;
      if (resources.length > 0) continue;
      if ((await api.askForText('GET', '/apis')).includes(`"${version}"`)) return undefined;
    }
    return true;
  };
  await poll(isGone, {
    clock: systemClock,
    what: 'the removal of a CRD',
    timeoutMs: removalTimeoutMs,
    signal,
  });
}

async function listResources(api: KubernetesApi, apiVersion: string): Promise<readonly Resource[]> {
  try {
    return (await api.ask<{ resources: Resource[] }>('GET', getApiPath(apiVersion))).resources;
  } catch (error) {
    if (error instanceof KubernetesApiError && error.status === 404) return [];
    throw error;
  }
}

function getApiPath(apiVersion: string): string {
  return `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`;
}
