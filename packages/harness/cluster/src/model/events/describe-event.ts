// Describes cluster events as text. Does no I/O.
import { describeDamage } from '@corral/check/faults';
import type { ClusterEvent } from './events.js';
import { describeInjection, describeHealing } from './describe-fault.js';

/** Returns a short description, such as "n1 became leader, term 7". */
export function formatEventTitle(event: ClusterEvent): string {
  switch (event.kind) {
    case 'fault':
      return [
        toSentenceCase(describeInjection(event.spec)),
        ...(event.damage ?? []).map(describeDamage),
      ].join(' · ');
    case 'healed':
      return toSentenceCase(describeHealing(event.spec));
    case 'order':
      return toSentenceCase(describeAction(event));
    case 'member':
      return `${event.node} was ${event.change}${event.role === 'central' ? ' as a member' : ''}`;
    case 'node':
      return event.state === 'running'
        ? `${event.node} is running again`
        : `${event.node} is ${event.state}`;
    case 'election':
      return `${event.leader} became leader, term ${event.term}`;
    case 'rollout':
      return toSentenceCase(event.text);
    default:
      return event satisfies never;
  }
}

export function describeAction({
  node,
  action,
}: Extract<ClusterEvent, { readonly kind: 'order' }>): string {
  const pastTense = { start: 'started', stop: 'stopped', restart: 'restarted', reboot: 'rebooted' };
  return `${node} was ${pastTense[action]}`;
}

export function toSentenceCase(text: string): string {
  // Only capitalize a leading article, because node names must keep their case.
  return /^(the\b|a )/.test(text) ? `${text[0]?.toUpperCase() ?? ''}${text.slice(1)}` : text;
}
