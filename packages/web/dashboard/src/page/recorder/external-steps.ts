// Completes the recorded steps with the recoveries that happened outside the page, such as
// `corral fault heal`. Without them, a replay would keep faults that the user has ended. Does no I/O.
import { getAffectedNodes } from '@corral/check/faults';
import type { Fault } from '@corral/check/faults';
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
  if (event.kind === 'healed') {
    const fault = active.find(event.fault);
    if (fault === undefined) return undefined;
    if (event.isPartial !== true) return { kind: 'heal', target: { id: event.fault } };
    const node = findHealedNode(fault.spec, event.spec);
    return node === undefined ? undefined : { kind: 'heal', target: { node } };
  }
  if (event.kind === 'order' && event.action !== 'stop' && active.stoppedNodes.has(event.node))
    return { kind: 'act', node: event.node, action: 'start' };
  return undefined;
}

/** Returns the node whose links in `fault` are exactly those of `healed`. There is none if the page has healed them. */
function findHealedNode(fault: Fault, healed: Fault): string | undefined {
  if (!('links' in fault && 'links' in healed)) return undefined;
  const toText = (links: typeof fault.links): string =>
    links
      .map(({ from, to }) => `${from}>${to}`)
      .sort()
      .join();
  return getAffectedNodes(healed).find(
    (node) =>
      toText(fault.links.filter(({ from, to }) => from === node || to === node)) ===
      toText(healed.links),
  );
}
