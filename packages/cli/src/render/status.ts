// The status on one screen: the verdict first, then a row a node, then who is missing and which
// faults are in force, each with the command that mends it.
import type { Hint } from '@corral/kit';
import {
  age,
  alarmAdvice,
  clearAlarms,
  describeVerdict,
  explainAbsent,
  explainMissing,
  nameFlag,
  slowOf,
  urlsForClients,
} from '@corral/cluster';
import type {
  ClusterStatus,
  FaultRecord,
  FleetStatus,
  NodeStatus,
  QuorumView,
  FleetUnit,
} from '@corral/cluster';
import { wholeFaultOf } from '@corral/trials/faults';
import type { Context } from '../context/context.js';
import { colours } from '../context/context.js';
import { cut, spared, table, widthOf } from './table.js';
import { unitProblems } from './unit-problems.js';

/** Columns that a narrow screen leaves out, first to last; `-o wide` shows all. */
const spareColumns = ['LAG', 'COMMIT', 'STORE', 'TERM', 'APPLIED'];
/** "cut:n1>n2 cut:n2>n1": what follows is in the list of faults below. */
const faultsMin = 19;

/** What a screen shows: the cluster, its faults, and when. */
export type StatusView = QuorumView & {
  readonly status: ClusterStatus;
  /** Where fleet runs, and somebody wants to know; null while no store tells. */
  readonly fleet?: FleetStatus | null;
};

export function renderStatus(view: StatusView, context: Context, wide = false): string {
  const { status } = view;
  const rows = nodeRows(status, wide);
  const parts = [
    `${verdictLine(view, context)}${storeOf(status)}`,
    nodeTable(rows, context, wide),
    ...otherLines(status),
    ...waitingLines(status),
    ...alarmLines(status),
    ...missingLines(view, context),
    ...faultLines(view, context),
    ...unitProblems(status, { warnings: wide }),
    ...(view.fleet === undefined ? [] : fleetLines(view.fleet, wide)),
  ];
  const noDiscovery = status.discovery === null && status.state !== 'stopped';
  if (noDiscovery) parts.push('  the discovery service is stopped');
  if (status.state === 'stopped') parts.push(`next: corral start ${status.name}` satisfies Hint);
  else if (noDiscovery || view.faults.length > 0) {
    parts.push(`next: corral fault heal --all${nameFlag(status.name)}` satisfies Hint);
  } else if (slowOf(status).length > 0) {
    parts.push(`next: corral wait --for ready${nameFlag(status.name)}` satisfies Hint);
  }
  return `${parts.join('\n')}\n`;
}

/** Named where it is not Corral's own. */
function storeOf({ etcd }: ClusterStatus): string {
  return etcd === undefined ? '' : ` · etcd ${etcd.version}`;
}

/** The nodes alone, as `node ls` shows them. */
export function renderNodes(status: ClusterStatus, context: Context, wide = false): string {
  return `${nodeTable(nodeRows(status, wide), context, wide)}\n`;
}

/** "kill n2", "cut n1:n2 n2:n1": what a fault does, and where. */
export function whereOf({ spec }: FaultRecord): string {
  if ('node' in spec) return spec.node;
  if (!('links' in spec)) return wholeFaultOf(spec.kind).where;
  return spec.links.map(({ from, to }) => `${from}:${to}`).join(' ');
}

/** When a fault ends: "in 8 s", or not by itself. */
export function endOf({ until }: FaultRecord, wallTime: number): string {
  if (until === null) return 'when healed';
  return `in ${Math.max(0, Math.ceil((Date.parse(until) - wallTime) / 1000))} s`;
}

function verdictLine(view: StatusView, context: Context): string {
  const { title, words } = describeVerdict(view);
  const c = colours(context, 'stdout');
  const colour = { healthy: c.green, degraded: c.yellow, 'no-quorum': c.red, stopped: c.dim };
  return colour[view.status.state](`${title}  ${words}`);
}

/** Members that somebody has added by hand. */
function otherLines({ otherMembers = [] }: ClusterStatus): readonly string[] {
  const count = otherMembers.length;
  if (count === 0) return [];
  const names = otherMembers.map(({ id, name, peerUrls, learner, raft }) => {
    const called = name === '' ? (peerUrls[0] ?? id) : name;
    const facts = [
      ...(learner === true ? ['learner'] : []),
      ...(raft === null ? ['no response'] : raft.role === 'leader' ? ['leader'] : []),
    ];
    return facts.length === 0 ? called : `${called} (${facts.join(', ')})`;
  });
  const what = count === 1 ? 'member that is not a node' : 'members that are not nodes';
  return [`${count} more ${what} of this cluster: ${names.join(', ')}`];
}

function waitingLines({ nodes }: ClusterStatus): readonly string[] {
  const names = nodes.filter((node) => node.waitsForQuorum === true).map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    `waiting: ${names.join(' ')} · a restarted member serves clients only after it has joined a quorum`,
  ];
}

function alarmLines(status: ClusterStatus): readonly string[] {
  const { alarms = [] } = status;
  if (alarms.length === 0) return [];
  return [
    'alarms',
    ...alarms.map(
      ({ alarm, node, memberId }) => `  ${alarm}  raised by ${node ?? `member ${memberId}`}`,
    ),
    `  ${alarmAdvice(status)}`,
    ...clearAlarms(status).map((command) => `    ${command}`),
  ];
}

function missingLines(view: StatusView, { terminal }: Context): readonly string[] {
  if (!['degraded', 'no-quorum'].includes(view.status.state)) return [];
  const { slow } = explainMissing(view);
  const missing = explainAbsent(view).filter(({ node }) => !slow.includes(node));
  if (missing.length === 0) return [];
  const rows = missing.map(({ node, why, remedy }) => [`  ${node}`, why, `fix: ${remedy}`]);
  if (!terminal.screen || widthOf(rows) <= terminal.width) return ['missing', ...lines(rows)];
  // A command that is to be copied is never cut.
  return ['missing', ...rows.flatMap(([node, why, fix]) => [`${node}  ${why}`, `    ${fix}`])];
}

function faultLines({ faults, wallTime }: StatusView, { terminal }: Context): readonly string[] {
  if (faults.length === 0) return [];
  const rowsWith = (whereMax: number): readonly (readonly string[])[] =>
    faults.map((fault) => [
      `  #${fault.id}`,
      fault.spec.kind,
      cut(whereOf(fault), whereMax),
      `${age(fault.since, wallTime)} ago${fault.until === null ? '' : `, heals ${endOf(fault, wallTime)}`}`,
    ]);
  const rows = rowsWith(Infinity);
  const tooMuch = terminal.screen ? Math.max(0, widthOf(rows) - terminal.width) : 0;
  if (tooMuch === 0) return ['active faults', ...lines(rows)];
  // Of many links the first ones tell enough: `fault ls` names all.
  const longest = Math.max(...faults.map((fault) => whereOf(fault).length));
  return ['active faults', ...lines(rowsWith(longest - tooMuch))];
}

function lines(rows: readonly (readonly string[])[]): readonly string[] {
  return table(rows).split('\n');
}

function nodeTable(
  rows: readonly (readonly string[])[],
  { terminal }: Context,
  wide: boolean,
): string {
  if (!terminal.screen || wide) return table(rows);
  const { width } = terminal;
  return table(spared(rows, width, { spare: spareColumns, lastMin: faultsMin }), width);
}

function nodeRows(status: ClusterStatus, wide: boolean): readonly (readonly string[])[] {
  const highest = Math.max(0, ...status.nodes.map((node) => node.raft?.commit ?? 0));
  const codes = new Set(status.nodes.flatMap(({ code }) => code ?? []));
  const head = ['NODE', 'ROLE', 'STATE', 'TERM', 'COMMIT', 'APPLIED', 'LAG', 'STORE'];
  const more = ['HOSTNAME', 'PID', 'MEMBER', 'PEER', 'UNITS', 'DEV'];
  return [
    [...head, ...(wide ? more : []), 'FAULTS'],
    ...status.nodes.map((node) => [
      ...cellsOf(node, highest),
      ...(wide ? wideCellsOf(node, codes.size > 1) : []),
      node.faults.join(' ') || '-',
    ]),
  ];
}

function cellsOf(node: NodeStatus, highest: number): readonly string[] {
  const { raft } = node;
  const figure = (value: number | undefined): string => (value === undefined ? '-' : String(value));
  return [
    node.name,
    roleOf(node),
    stateOf(node),
    figure(raft?.term),
    figure(raft?.commit),
    figure(raft?.applied),
    figure(raft === null ? undefined : Math.max(0, highest - raft.applied)),
    urlsForClients(node)[0] ?? '-',
  ];
}

function stateOf({ state, slowToAnswer, waitsForQuorum }: NodeStatus): string {
  if (slowToAnswer === true) return 'slow';
  if (waitsForQuorum === true) return 'waiting';
  return state === 'running' ? 'up' : state;
}

function roleOf({ role, raft }: NodeStatus): string {
  if (raft === null) return role === 'worker' ? 'worker' : '-';
  return raft.learner === true ? 'learner' : raft.role;
}

function wideCellsOf(node: NodeStatus, isMixed: boolean): readonly string[] {
  const active = node.units.filter((unit) => unit.state === 'active').length;
  return [
    node.hostname,
    node.pid === null ? '-' : String(node.pid),
    node.memberId ?? '-',
    node.peerUrls[0] ?? '-',
    `${active}/${node.units.length}`,
    devCellOf(node, isMixed),
  ];
}

/**
 * "etcd2 0123456789ab": programs that run code from a working tree; "installed 0123456789ab" where a build of Corral has
 * come between the starts of nodes, which therefore run different code.
 */
function devCellOf({ dev, code }: NodeStatus, isMixed: boolean): string {
  const words = Object.entries(dev).map(([program, hash]) => `${program} ${hash}`);
  const installed = isMixed && code !== undefined ? `installed ${code}` : '-';
  return words.join(', ') || installed;
}

/** More are a list of their own. */
const shownMax = 20;

/** fleet's units. Those that are only stored are left out, as are all where there are none. */
function fleetLines(fleet: FleetStatus | null, wide: boolean): readonly string[] {
  if (fleet === null)
    return ['fleet', '  the store is unavailable, so units cannot be listed or scheduled'];
  const { units } = fleet;
  const wanted = units.filter((unit) => unit.wanted !== 'inactive');
  if (wanted.length === 0) return [];
  const shown = wide ? wanted : wanted.slice(0, shownMax);
  const left = wanted.length - shown.length;
  const rows = table(shown.map((unit) => [`  ${unit.name}`, placeOf(unit)])).split('\n');
  return ['fleet', ...rows, ...(left === 0 ? [] : [`  and ${left} more; use -o wide to show all`])];
}

/** "running on w1", "running on n1 w1, failed on w2", "nowhere: ...". */
function placeOf({ places, why }: FleetUnit): string {
  if (places.length === 0) return `not scheduled: ${why ?? 'it has not been started'}`;
  const nodes = new Map<string, string[]>();
  for (const { node, sub } of places) nodes.set(sub, [...(nodes.get(sub) ?? []), node]);
  return [...nodes].map(([state, names]) => `${state} on ${names.join(' ')}`).join(', ');
}
