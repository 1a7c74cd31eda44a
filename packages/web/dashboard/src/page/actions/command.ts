// Formats the `corral` command that is equivalent to an action on the dashboard. Does no I/O.
import { nameFlag } from '@corral/cluster/status';
import { shellQuote } from '@corral/kit/page';
import {
  clusterFaults,
  getParameterValues,
  getPartitionSides,
  isTextType,
  listParameters,
  parameterTypes,
} from '@corral/check/faults';
import type { Fault, LinkFault, NodeFault } from '@corral/check/faults';
import { formatEtcdctlArgs } from './key-change.js';
import type { RecordedAction } from './steps.js';

/** If the action takes several commands, they are joined with `&&`. */
export function formatCommand(action: RecordedAction, cluster: string): string {
  const corral = (...args: readonly string[]): string =>
    `corral ${args.map(shellQuote).join(' ')}${nameFlag(cluster)}`;
  switch (action.kind) {
    case 'fault':
      return toFaultArgs(action.spec)
        .map((args) => corral('fault', ...args, ...durationFlag(action.forMs)))
        .join(' && ');
    case 'isolate':
      return corral('fault', 'isolate', action.node, ...durationFlag(action.forMs));
    case 'act':
      return corral('node', action.action, action.node);
    case 'heal': {
      const { id, node } = action.target;
      return corral('fault', 'heal', id === undefined ? (node ?? '--all') : String(id));
    }
    case 'write':
      return `${corral('etcdctl')} ${formatEtcdctlArgs(action.change)}`;
    default:
      return action satisfies never;
  }
}

function toFaultArgs(spec: Fault): readonly (readonly string[])[] {
  if ('node' in spec) {
    const unit = spec.unit === undefined ? [] : ['--unit', spec.unit];
    return [[spec.kind, spec.node, ...unit, ...faultParameterFlags(spec)]];
  }
  if (!('links' in spec)) return [clusterFaults[spec.kind].command];
  const published = spec.published === true ? ['--published'] : [];
  if (spec.kind !== 'cut') {
    return spec.links.map(({ from, to }) => [
      spec.kind,
      `${from}:${to}`,
      ...faultParameterFlags(spec),
      ...published,
    ]);
  }
  const { left, right, isMutual } = getPartitionSides(spec.links);
  const groups = [left.join(','), '/', right.join(',')];
  return [['partition', ...groups, ...(isMutual ? [] : ['--one-way']), ...published]];
}

function faultParameterFlags(spec: NodeFault | LinkFault): readonly string[] {
  const values = getParameterValues(spec);
  const flags = listParameters(spec.kind).flatMap(([name, { flag, value: type }]) => {
    const value = values[name];
    if (value === undefined || value === false) return [];
    if (isTextType(type)) return [{ value, args: [`--${flag}`, String(value)] }];
    const text = type === 'switch' ? [] : [parameterTypes[type].format(Number(value))];
    return [{ value, args: [`--${flag}`, ...text] }];
  });
  // Omit flags whose value is 0, which is the default. Keep `--seed 0`, because an omitted seed is random.
  const nonZero = flags.filter(({ value, args }) => value !== 0 || args[0] === '--seed');
  // The command requires at least one parameter flag, so keep the first one if all are zero.
  return (nonZero.length === 0 ? flags.slice(0, 1) : nonZero).flatMap(({ args }) => args);
}

function durationFlag(forMs: number | undefined): readonly string[] {
  if (forMs === undefined || forMs === 0) return [];
  return ['--for', forMs % 1000 === 0 ? `${forMs / 1000}s` : `${forMs}ms`];
}
