// The entry point of the web app. It feeds the server's updates into the shared state, and renders
// the UI from that state.
import type { ClusterNews } from '@corral/cluster';
import { effect } from '@preact/signals';
import { render } from 'preact';
import type { Standing } from '../server/wire.js';
import { ask } from './common/ask.js';
import { follow } from './common/follow.js';
import { Frame } from './frame.js';
import { keepSteps } from './orders/steps.js';
import { events, lost, now, takeNews } from './common/state.js';
import { tabTitle } from './verdict/verdict.js';

let pendingUpdates: ClusterNews[] = [];
/** Updates are collected for this long before they are rendered. The delay is too short to notice. */
const batchDelayMs = 40;
/**
 * A reload delivers thousands of updates at once. While they keep arriving, a batch is extended to
 * at most this many delays, which saves renders.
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
    takeNews(updates);
  }, batchDelayMs);
}

follow(() => `api/v1/events?after=${events.value.at(-1)?.id ?? 0}`, {
  onOpen: () => (lost.value = null),
  onMessage(json) {
    if (pendingUpdates.length === 0) scheduleFlush(0, 1);
    pendingUpdates.push(JSON.parse(json) as ClusterNews);
  },
  onLost: (reason) => (lost.value = reason),
});

/** A hidden tab polls the status at this interval, so that its title keeps showing the verdict. */
const hiddenPollIntervalMs = 10_000;

const isHidden = (): boolean => document.hidden;

async function pollWhileHidden(): Promise<void> {
  if (!isHidden()) return;
  try {
    const response = await ask<Standing>('api/v1/status');
    // If the tab became visible during the request, the event stream delivers newer data.
    if (!isHidden()) return;
    takeNews([{ kind: 'status', ...response }]);
    lost.value = null;
  } catch (reason) {
    if (isHidden()) lost.value = reason;
  }
}

const tick = (): void => {
  now.value = Date.now();
};
tick();
setInterval(tick, 1_000);
void pollWhileHidden();
setInterval(() => void pollWhileHidden(), hiddenPollIntervalMs);
keepSteps(sessionStorage);
effect(() => {
  document.title = tabTitle.value;
});
render(<Frame />, document.body);
