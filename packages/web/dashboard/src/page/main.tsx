// The entry point of the web app. It feeds the server's updates into the shared state, and renders
// the UI from that state.
import type { ClusterUpdate } from '@corral/cluster';
import { effect } from '@preact/signals';
import { render } from 'preact';
import type { StatusResponse } from '../server/api-types.js';
import { callApi, noResponseError, responseTimeoutMs } from './common/api.js';
import { subscribe } from './common/event-stream.js';
import { Layout } from './layout.js';
import { persistSteps } from './actions/steps.js';
import { events, connectionError, now, applyUpdates } from './common/state.js';
import { tabTitle } from './verdict/verdict.js';

let pendingUpdates: ClusterUpdate[] = [];
/** How long updates are collected before they are rendered. Too short for a user to notice. */
const batchDelayMs = 40;
/**
 * After a page reload, thousands of updates arrive at once. To save renders, the batch delay
 * repeats while they keep arriving, up to this many rounds.
 */
const batchRoundsMax = 10;

function scheduleFlush(previousCount: number, rounds: number): void {
  setTimeout(() => {
    if (pendingUpdates.length > previousCount + 100 && rounds < batchRoundsMax) {
      scheduleFlush(pendingUpdates.length, rounds + 1);
      return;
    }
    const updates = pendingUpdates;
    pendingUpdates = [];
    applyUpdates(updates);
  }, batchDelayMs);
}

subscribe(() => `api/v1/events?after=${events.value.at(-1)?.id ?? 0}`, {
  onMessage(json) {
    // An open stream is not enough, because the server opens one even if the daemon is suspended.
    connectionError.value = null;
    if (pendingUpdates.length === 0) scheduleFlush(0, 1);
    pendingUpdates.push(JSON.parse(json) as ClusterUpdate);
  },
  onDisconnect: (reason) => (connectionError.value = reason),
});

/**
 * A hidden tab has no event stream, so it polls the status to keep the cluster's health in the tab
 * title current.
 */
const hiddenPollIntervalMs = 10_000;

const isHidden = (): boolean => document.hidden;

async function pollWhileHidden(): Promise<void> {
  if (!isHidden()) return;
  const signal = AbortSignal.timeout(responseTimeoutMs);
  try {
    const response = await callApi<StatusResponse>('api/v1/status', { signal });
    // If the tab became visible during the request, the event stream delivers newer data.
    if (!isHidden()) return;
    applyUpdates([{ kind: 'status', ...response }]);
    connectionError.value = null;
  } catch (reason) {
    if (isHidden()) connectionError.value = signal.aborted ? noResponseError() : reason;
  }
}

const tick = (): void => {
  now.value = Date.now();
};
tick();
setInterval(tick, 1_000);
void pollWhileHidden();
setInterval(() => void pollWhileHidden(), hiddenPollIntervalMs);
persistSteps(sessionStorage);
effect(() => {
  document.title = tabTitle.value;
});
render(<Layout />, document.body);
