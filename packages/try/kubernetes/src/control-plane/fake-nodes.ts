// Fake nodes with no machine behind them. They report the status that a kubelet would, and mark
// every pod as running.
import { systemClock } from '@corral/kit';
import { KubernetesApiError } from './api.js';
import type { ApiWatchEvent, KubernetesApi, KubernetesObject } from './api.js';

const leaseRenewalMs = 10_000;
const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';

/** Runs the nodes until `signal` aborts. `onError` receives the errors that retrying cannot fix. */
export function runFakeNodes(
  api: KubernetesApi,
  names: readonly string[],
  { signal, onError }: { readonly signal: AbortSignal; readonly onError: (error: unknown) => void },
): void {
  const heartbeats = names.map(async (name) => {
    await retry(() => register(api, name), signal);
    while (!signal.aborted) {
      const spec = { renewTime: formatMicroTime() };
      await retry(() => api.ask('PATCH', `${leasesPath}/${name}`, { spec }), signal);
      await systemClock.sleep(leaseRenewalMs, { signal }).catch(() => undefined);
    }
  });
  let podCount = 0;
  const onPod = ({ type, object }: ApiWatchEvent): void => {
    if (type === 'DELETED' || object.spec?.['nodeName'] === undefined) return;
    if (object.metadata.deletionTimestamp !== undefined) {
      retry(() => finishDeletion(api, object), signal).catch(onError);
    } else if (object.status?.['phase'] === 'Pending') {
      podCount += 1;
      const address = `10.97.${(podCount >> 8) & 255}.${podCount & 255}`;
      retry(() => markRunning(api, object, address), signal).catch(onError);
    }
  };
  Promise.all([...heartbeats, api.follow('/api/v1/pods', onPod, { signal })]).catch(onError);
}

async function register(api: KubernetesApi, name: string): Promise<void> {
  const labels = { 'kubernetes.io/hostname': name };
  const lease = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: formatMicroTime() };
  await ignoreAlreadyExists(api.ask('POST', '/api/v1/nodes', { metadata: { name, labels } }));
  await ignoreAlreadyExists(api.ask('POST', leasesPath, { metadata: { name }, spec: lease }));
  const resources = { cpu: '64', memory: '256Gi', pods: '500' };
  const ready = createCondition('Ready', 'KubeletReady');
  const status = { capacity: resources, allocatable: resources, conditions: [ready] };
  await api.ask('PATCH', `/api/v1/nodes/${name}/status`, { status });
}

async function markRunning(
  api: KubernetesApi,
  pod: KubernetesObject,
  podIP: string,
): Promise<void> {
  const conditions = ['Initialized', 'ContainersReady', 'Ready'].map((type) =>
    createCondition(type),
  );
  const status = { phase: 'Running', podIP, startTime: formatTime(), conditions };
  await api.ask('PATCH', `${getPodPath(pod)}/status`, { status });
}

async function finishDeletion(api: KubernetesApi, pod: KubernetesObject): Promise<void> {
  await api.ask('DELETE', getPodPath(pod), { gracePeriodSeconds: 0 });
}

/** Retries until the server accepts the request or the object is gone. Throws errors that retrying cannot fix. */
async function retry(request: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      await request();
      return;
    } catch (error) {
      if (error instanceof KubernetesApiError && error.status === 404) return;
      if (error instanceof KubernetesApiError && [400, 403, 422].includes(error.status))
        throw error;
      await systemClock.sleep(200, { signal }).catch(() => undefined);
    }
  }
}

async function ignoreAlreadyExists(request: Promise<unknown>): Promise<void> {
  await request.catch((error: unknown) => {
    if (!(error instanceof KubernetesApiError && error.status === 409)) throw error;
  });
}

function createCondition(type: string, reason?: string): object {
  return { type, status: 'True', reason, lastTransitionTime: formatTime() };
}

function getPodPath({ metadata: { namespace = '', name } }: KubernetesObject): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}`;
}

function formatTime(): string {
  return new Date(systemClock.wallTime()).toISOString().replace(/\.\d+/, '');
}

/** The current time with microseconds, as leases require. */
function formatMicroTime(): string {
  return new Date(systemClock.wallTime()).toISOString().replace('Z', '000Z');
}
