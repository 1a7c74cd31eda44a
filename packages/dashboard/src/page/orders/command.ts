// Formats the `corral` command that is equivalent to an action on the dashboard. Pure.
import { nameFlag } from '@corral/cluster/status';
import { shellQuote } from '@corral/kit/page';
import { measures, measuresOf, sidesOf, wholeFaults } from '@corral/trials/faults';
import type { Fault, LinkFault } from '@corral/trials/faults';
import { percentOf } from '@corral/cluster/words';
import type { Order } from './order.js';

/** Returns one shell command line. It joins several commands with `&&` if no single command performs the action. */
export function commandOf(order: Order, cluster: string): string {
  const corral = (...words: readonly string[]): string =>
    `corral ${words.map(shellQuote).join(' ')}${nameFlag(cluster)}`;
  switch (order.kind) {
    case 'fault':
      return faultWords(order.spec)
        .map((words) => corral('fault', ...words, ...duration(order.forMs)))
        .join(' && ');
    case 'isolate':
      return corral('fault', 'isolate', order.node, ...duration(order.forMs));
    case 'act':
      return corral('node', order.action, order.node);
    case 'heal': {
      const { id, node } = order.target;
      return corral('fault', 'heal', id === undefined ? (node ?? '--all') : String(id));
    }
    default:
      return order satisfies never;
  }
}

function faultWords(spec: Fault): readonly (readonly string[])[] {
  if ('node' in spec) return [[spec.kind, spec.node]];
  if (!('links' in spec)) return [wholeFaults[spec.kind].command];
  if (spec.kind !== 'cut') {
    return spec.links.map(({ from, to }) => [spec.kind, `${from}:${to}`, ...measureFlags(spec)]);
  }
  const { left, right, isMutual } = sidesOf(spec.links);
  const groups = [left.join(','), '/', right.join(',')];
  return [['partition', ...groups, ...(isMutual ? [] : ['--one-way'])]];
}

function measureFlags(spec: LinkFault): readonly string[] {
  const all = measuresOf(spec);
  const more = all.filter(([, amount]) => amount > 0);
  // The command requires at least one flag, so keep the first if all amounts are zero.
  return (more.length === 0 ? all.slice(0, 1) : more).flatMap(([name, amount]) => {
    const { flag, value } = measures[name];
    const words = {
      duration: `${amount}ms`,
      rate: `${(amount * 8) / 1000}kbit`,
      percent: percentOf(amount),
    };
    return [`--${flag}`, words[value]];
  });
}

function duration(forMs: number | undefined): readonly string[] {
  if (forMs === undefined || forMs === 0) return [];
  return ['--for', forMs % 1000 === 0 ? `${forMs / 1000}s` : `${forMs}ms`];
}
