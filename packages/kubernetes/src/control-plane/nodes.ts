// Fake nodes with no machine behind them. They report the status that a kubelet would, and mark
// every pod as running.
import { systemClock } from '@corral/kit';
import { Refusal } from './api.js';
import type { Change, KubernetesApi, KubernetesObject } from './api.js';

const renewMs = 10_000;
const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';

/** Runs the nodes until `signal` aborts. `onError` receives the errors that retrying cannot fix. */
export function runNodes(
  api: KubernetesApi,
  names: readonly string[],
  {
    signal,
    onProblem,
  }: { readonly signal: AbortSignal; readonly onProblem: (error: unknown) => void },
): void {
  const work = names.map(async (name) => {
    await persist(() => register(api, name), signal);
    while (!signal.aborted) {
      const spec = { renewTime: microTime() };
      await persist(() => api.ask('PATCH', `${leases}/${name}`, { spec }), signal);
      await systemClock.sleep(renewMs, { signal }).catch(() => undefined);
    }
  });
  let pods = 0;
  const onPod = ({ type, object }: Change): void => {
    if (type === 'DELETED' || object.spec?.['nodeName'] === undefined) return;
    if (object.metadata.deletionTimestamp !== undefined) {
      persist(() => remove(api, object), signal).catch(onProblem);
    } else if (object.status?.['phase'] === 'Pending') {
      pods += 1;
      const address = `10.97.${(pods >> 8) & 255}.${pods & 255}`;
      persist(() => begin(api, object, address), signal).catch(onProblem);
    }
  };
  Promise.all([...work, api.follow('/api/v1/pods', onPod, { signal })]).catch(onProblem);
}

async function register(api: KubernetesApi, name: string): Promise<void> {
  const labels = { 'kubernetes.io/hostname': name };
  const lease = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: microTime() };
  await unlessThere(api.ask('POST', '/api/v1/nodes', { metadata: { name, labels } }));
  await unlessThere(api.ask('POST', leases, { metadata: { name }, spec: lease }));
  const room = { cpu: '64', memory: '256Gi', pods: '500' };
  const ready = condition('Ready', 'KubeletReady');
  const status = { capacity: room, allocatable: room, conditions: [ready] };
  await api.ask('PATCH', `/api/v1/nodes/${name}/status`, { status });
}

async function begin(api: KubernetesApi, pod: KubernetesObject, podIP: string): Promise<void> {
  const conditions = ['Initialized', 'ContainersReady', 'Ready'].map((type) => condition(type));
  const status = { phase: 'Running', podIP, startTime: now(), conditions };
  await api.ask('PATCH', `${pathOf(pod)}/status`, { status });
}

/** A pod's node is responsible for completing its deletion. */
async function remove(api: KubernetesApi, pod: KubernetesObject): Promise<void> {
  await api.ask('DELETE', pathOf(pod), { gracePeriodSeconds: 0 });
}

/** Retries until the server accepts the request or the object is gone. Throws errors that retrying cannot fix. */
async function persist(work: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      await work();
      return;
    } catch (error) {
      if (error instanceof Refusal && error.status === 404) return;
      if (error instanceof Refusal && [400, 403, 422].includes(error.status)) throw error;
      await systemClock.sleep(200, { signal }).catch(() => undefined);
    }
  }
}

async function unlessThere(request: Promise<unknown>): Promise<void> {
  await request.catch((error: unknown) => {
    if (!(error instanceof Refusal && error.status === 409)) throw error;
  });
}

function condition(type: string, reason?: string): object {
  return { type, status: 'True', reason, lastTransitionTime: now() };
}

function pathOf({ metadata: { namespace = '', name } }: KubernetesObject): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}`;
}

function now(): string {
  return new Date(systemClock.wallTime()).toISOString().replace(/\.\d+/, '');
}

/** The current time with microseconds, as leases require. */
function microTime(): string {
  return new Date(systemClock.wallTime()).toISOString().replace('Z', '000Z');
}
