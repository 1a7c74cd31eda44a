// Completes the recorded steps with the recoveries that happened outside the page, such as
// `corral fault heal`. Without them, a replay would keep faults that the user has ended. Does no I/O.
import type { ClusterEvent } from '@corral/cluster';
import type { Step } from '../actions/steps.js';
import type { UserAction } from '../actions/user-action.js';
import { ActiveFaults } from './active-faults.js';

export function addExternalSteps(
  steps: readonly Step[],
  events: readonly ClusterEvent[],
): readonly Step[] {
  const active = new ActiveFaults();
  const result: Step[] = [];
  // A step is timestamped before its request is sent, so it precedes the events that it causes.
  for (const item of [...steps, ...events].sort((a, b) => a.at - b.at)) {
    active.expire(item.at);
    const action = 'order' in item ? item.order : findRecovery(item, active);
    if (action === undefined) continue;
    const step =
      'order' in item
        ? item
        : { order: action, before: { leader: null }, fault: null, at: item.at };
    active.apply(step);
    result.push(step);
  }
  return result;
}

function findRecovery(event: ClusterEvent, active: ActiveFaults): UserAction | undefined {
  if (event.kind === 'healed' && active.find(event.fault) !== undefined)
    return { kind: 'heal', target: { id: event.fault } };
  if (event.kind === 'order' && event.action !== 'stop' && active.stoppedNodes.has(event.node))
    return { kind: 'act', node: event.node, action: 'start' };
  return undefined;
}
