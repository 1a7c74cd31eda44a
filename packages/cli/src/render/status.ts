// Renders the cluster status: a health summary, one row per node, and then the missing nodes and
// active faults with the commands that fix them.
import { basename } from 'node:path';
import type { Hint, Remedy } from '@corral/kit';
import {
  addNodesCommand,
  alarmAdvice,
  clearAlarmCommands,
  describeVerdict,
  explainAbsent,
  explainMissing,
  formatAge,
  hasProblem,
  isCentral,
  listSlowNodes,
  nameFlag,
  reportDisks,
  urlsForClients,
} from '@corral/cluster';
import {
  foldUserUnits,
  formatNodeList,
  formatNodeRanges,
  formatUserUnitState,
  groupUserUnits,
  isUnchecked,
  labelInstances,
  summarizeServices,
  summarizeUserUnits,
  unfoldedRowsMax,
} from '@corral/cluster/status';
import type {
  ClusterStatus,
  FaultRecord,
  FleetStatus,
  NodeStatus,
  QuorumView,
  FleetUnit,
} from '@corral/cluster';
import { getClusterFaultTexts, listAmounts } from '@corral/check/faults';
import type { Context } from '../context/context.js';
import { createColors } from '../context/context.js';
import { isComposeCluster, listServiceRows } from './compose.js';
import { truncate, dropColumnsToFit, formatTable, tableWidth } from './table.js';
import { formatServiceProblems, formatUnitProblems } from './unit-problems.js';

/** Columns to drop on a narrow terminal, least important first. `-o wide` shows all. */
const optionalColumns = ['LAG', 'COMMIT', 'STORE', 'TERM', 'APPLIED'];
/**
 * The minimum width of the FAULTS column, which is enough for "cut:n1>n2 cut:n2>n1". Longer text may be
 * truncated, because the faults are listed again below the table.
 */
const faultsColumnMin = 19;

export type StatusView = QuorumView & {
  readonly status: ClusterStatus;
  /** fleet's units, if fleet runs and the command asked for them. Null if they could not be read from etcd. */
  readonly fleet?: FleetStatus | null;
};

export function renderStatus(view: StatusView, context: Context, wide = false): string {
  const { status } = view;
  const parts = [
    ...(isComposeCluster(status) && !wide
      ? serviceLines(status, context)
      : nodeLines(view, context, wide)),
    ...publishedPortLines(status),
    ...waitingLines(status),
    ...removedLines(status),
    ...diskLines(status),
    ...alarmLines(status),
    ...missingLines(view, context),
    ...formatServiceProblems(status),
    ...faultLines(view, context),
    ...unitProblemLines(status, wide),
    ...(view.fleet === undefined ? [] : fleetLines(view.fleet, wide)),
  ];
  const noDiscovery = status.discovery === null && status.state !== 'stopped';
  if (noDiscovery) parts.push('  the discovery service is stopped');
  if (status.hasNeverBooted === true) {
    parts.push(
      `  the first boot failed. Fix the cause before you start the cluster, or remove it: corral down ${status.name}` satisfies Hint,
      `next: corral logs -n ${status.name}` satisfies Hint,
    );
  } else if (status.state === 'stopped')
    parts.push(`next: corral start ${status.name}` satisfies Hint);
  else if (noDiscovery || view.faults.length > 0) {
    parts.push(`next: corral fault heal --all${nameFlag(status.name)}` satisfies Hint);
  } else if (listSlowNodes(status).length > 0) {
    parts.push(`next: corral wait --for ready${nameFlag(status.name)}` satisfies Hint);
  }
  return `${parts.join('\n')}\n`;
}

function nodeLines(view: StatusView, context: Context, wide: boolean): readonly string[] {
  const { status } = view;
  const foldedWorkers = wide ? [] : listFoldedWorkers(status);
  const nodes = status.nodes.filter(({ name }) => !foldedWorkers.includes(name));
  return [
    `${healthLine(view, context)}${storeSuffix(status)}${userUnitSuffix(status, context)}`,
    nodeTable(nodeRows({ ...status, nodes }, wide), context, wide),
    ...foldedWorkerLines(foldedWorkers),
    ...otherMemberLines(status, wide),
    ...applicationLines(view, wide),
  ];
}

/** The title is never HEALTHY, because Corral does not know whether the services have a quorum. */
function serviceLines(status: ClusterStatus, context: Context): readonly string[] {
  const c = createColors(context, 'stdout');
  const { isUp, text } = summarizeServices(status);
  const headline = isUp ? c.green(`UP  ${text}`) : c.yellow(`DEGRADED  ${text}`);
  return [
    status.state === 'stopped' ? c.dim('STOPPED') : headline,
    nodeTable(listServiceRows(status), context, false),
  ];
}

/**
 * Lists the healthy workers that are summarized in one line below the table. In a large cluster, only the
 * workers that need attention get a row.
 */
function listFoldedWorkers({ nodes }: ClusterStatus): readonly string[] {
  const upWorkers = nodes.filter(
    (node) =>
      formatRole(node) === 'worker' && formatState(node) === 'up' && node.faults.length === 0,
  );
  return upWorkers.length > unfoldedRowsMax ? upWorkers.map(({ name }) => name) : [];
}

function foldedWorkerLines(names: readonly string[]): readonly string[] {
  if (names.length === 0) return [];
  return [
    `and ${names.length} workers that are up: ${formatNodeRanges(names)}; use -o wide to show all`,
  ];
}

/** Names the programs that are not Corral's, for the health line. */
function storeSuffix({ etcd, replace = {} }: ClusterStatus): string {
  return [
    ...(etcd === undefined || 'kv-raft' in replace ? [] : [`etcd ${etcd.version}`]),
    ...Object.entries(replace).map(([name, path]) => `${name} is ${basename(path)}`),
  ]
    .map((text) => ` · ${text}`)
    .join('');
}

function userUnitSuffix({ nodes }: ClusterStatus, context: Context): string {
  const c = createColors(context, 'stdout');
  return summarizeUserUnits(nodes)
    .map((text) => ` · ${c.yellow(text)}`)
    .join('');
}

export function renderNodes(status: ClusterStatus, context: Context, wide = false): string {
  return `${nodeTable(nodeRows(status, wide), context, wide)}\n`;
}

/** Formats what a fault applies to, for example "n2", "n2 (full)" or "n1:n2 n2:n1". */
export function formatFaultTarget({ spec }: FaultRecord): string {
  if ('node' in spec) {
    if (spec.unit !== undefined) return `${spec.unit} on ${spec.node}`;
    const amounts = listAmounts(spec);
    return amounts.length === 0 ? spec.node : `${spec.node} (${amounts.join(', ')})`;
  }
  if (!('links' in spec)) return getClusterFaultTexts(spec.kind).where;
  const links = spec.links.map(({ from, to }) => `${from}:${to}`).join(' ');
  return spec.published === true ? `${links} (with published ports)` : links;
}

export function formatFaultExpiry({ until }: FaultRecord, wallTime: number): string {
  if (until === null) return 'when healed';
  return `in ${Math.max(0, Math.ceil((Date.parse(until) - wallTime) / 1000))} s`;
}

function healthLine(view: StatusView, context: Context): string {
  const { title, words: summary } = describeVerdict(view);
  const c = createColors(context, 'stdout');
  const stateColors = { healthy: c.green, degraded: c.yellow, 'no-quorum': c.red, stopped: c.dim };
  return stateColors[view.status.state](`${title}  ${summary}`);
}

/** Lists the members that were added by hand, and so are not nodes of this cluster. */
function otherMemberLines({ otherMembers = [] }: ClusterStatus, wide: boolean): readonly string[] {
  const count = otherMembers.length;
  if (count === 0) return [];
  const names = otherMembers.map(({ id, name, peerUrls, learner, raft }) => {
    const label = name === '' ? (peerUrls[0] ?? id) : name;
    const attributes = [
      ...(wide ? [`member ${id}`] : []),
      ...(learner === true ? ['learner'] : []),
      ...(raft === null ? ['no response'] : raft.role === 'leader' ? ['leader'] : []),
    ];
    return attributes.length === 0 ? label : `${label} (${attributes.join(', ')})`;
  });
  const noun = count === 1 ? 'member that is not a node' : 'members that are not nodes';
  return [`${count} more ${noun} of this cluster: ${names.join(', ')}`];
}

function publishedPortLines({ publishedPorts = [], nodes }: ClusterStatus): readonly string[] {
  const lines = publishedPorts.map(({ node, port, hostPort, problem }) => {
    const state = nodes.find(({ name }) => name === node)?.state ?? 'stopped';
    const note = state === 'running' ? problem : `${node} is ${state}`;
    return `  localhost:${hostPort} -> ${node}:${port}${note === undefined ? '' : `  (${note})`}`;
  });
  return lines.length === 0 ? [] : ['published', ...lines];
}

function waitingLines({ nodes }: ClusterStatus): readonly string[] {
  const names = nodes.filter((node) => node.waitsForQuorum === true).map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    `waiting: ${names.join(' ')} · a restarted member serves clients only after it has joined a quorum`,
  ];
}

function removedLines(status: ClusterStatus): readonly string[] {
  const lines = status.nodes
    .filter(({ removed }) => removed === true)
    .map(({ name }) => {
      const remedy: Remedy = `corral node rm ${name}${nameFlag(status.name)}`;
      return `  ${name}  is no longer in the member list  fix: ${remedy}`;
    });
  // Omit this section for a stopped cluster, which would reject the commands that the section suggests.
  if (lines.length === 0 || status.state === 'stopped') return [];
  const add = addNodesCommand('central', lines.length, status.name);
  return ['removed', ...lines, `  then, to replace ${lines.length === 1 ? 'it' : 'them'}: ${add}`];
}

function diskLines({ nodes }: ClusterStatus): readonly string[] {
  const lines = reportDisks(nodes).flatMap(({ summary, location, remedy }) => [
    `  ${summary}: ${location}`,
    `    fix: ${remedy}`,
  ]);
  return lines.length === 0 ? [] : ['disks', ...lines];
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
    ...clearAlarmCommands(status).map((command) => `    ${command}`),
  ];
}

function missingLines(view: StatusView, { terminal }: Context): readonly string[] {
  if (!['degraded', 'no-quorum'].includes(view.status.state)) return [];
  const { slow } = explainMissing(view);
  const missing = explainAbsent(view).filter(({ node }) => !slow.includes(node));
  if (missing.length === 0) return [];
  const rows = missing.map(({ node, why: reason, remedy }) => [
    `  ${node}`,
    reason,
    `fix: ${remedy}`,
  ]);
  if (!terminal.screen || tableWidth(rows) <= terminal.width)
    return ['missing', ...tableLines(rows)];
  // Put each fix on its own line, because a truncated command could not be copied.
  return [
    'missing',
    ...rows.flatMap(([node, reason, fix]) => [`${node}  ${reason}`, `    ${fix}`]),
  ];
}

function faultLines({ faults, wallTime }: StatusView, { terminal }: Context): readonly string[] {
  if (faults.length === 0) return [];
  const buildRows = (targetWidthMax: number): readonly (readonly string[])[] =>
    faults.map((fault) => [
      `  #${fault.id}`,
      fault.spec.kind,
      truncate(formatFaultTarget(fault), targetWidthMax),
      `${formatAge(fault.since, wallTime)} ago${fault.until === null ? '' : `, heals ${formatFaultExpiry(fault, wallTime)}`}`,
    ]);
  const rows = buildRows(Infinity);
  const overflow = terminal.screen ? Math.max(0, tableWidth(rows) - terminal.width) : 0;
  if (overflow === 0) return ['active faults', ...tableLines(rows)];
  // Truncate long link lists. `corral fault ls` shows them in full.
  const longest = Math.max(...faults.map((fault) => formatFaultTarget(fault).length));
  return ['active faults', ...tableLines(buildRows(longest - overflow))];
}

function tableLines(rows: readonly (readonly string[])[]): readonly string[] {
  return formatTable(rows).split('\n');
}

function nodeTable(
  rows: readonly (readonly string[])[],
  { terminal }: Context,
  wide: boolean,
): string {
  if (!terminal.screen || wide) return formatTable(rows);
  const { width } = terminal;
  return formatTable(
    dropColumnsToFit(rows, width, { optional: optionalColumns, lastColumnMin: faultsColumnMin }),
    width,
  );
}

function nodeRows(status: ClusterStatus, wide: boolean): readonly (readonly string[])[] {
  const highestCommit = Math.max(0, ...status.nodes.map((node) => node.raft?.commit ?? 0));
  const codeHashes = new Set(status.nodes.flatMap(({ code }) => code ?? []));
  const header = ['NODE', 'ROLE', 'STATE', 'TERM', 'COMMIT', 'APPLIED', 'LAG', 'STORE'];
  const wideHeader = ['HOSTNAME', 'PID', 'MEMBER', 'PEER', 'UNITS', 'DEV'];
  return [
    [...header, ...(wide ? wideHeader : []), 'FAULTS'],
    ...status.nodes.map((node) => [
      ...nodeCells(node, highestCommit),
      ...(wide ? wideNodeCells(node, codeHashes.size > 1) : []),
      node.faults.join(' ') || '-',
    ]),
  ];
}

function nodeCells(node: NodeStatus, highestCommit: number): readonly string[] {
  const { raft } = node;
  const formatNumber = (value: number | undefined): string =>
    value === undefined ? '-' : String(value);
  return [
    node.name,
    formatRole(node),
    formatState(node),
    formatNumber(raft?.term),
    formatNumber(raft?.commit),
    formatNumber(raft?.applied),
    formatNumber(raft === null ? undefined : Math.max(0, highestCommit - raft.applied)),
    urlsForClients(node)[0] ?? '-',
  ];
}

function formatState(node: NodeStatus): string {
  const { state, slowToAnswer, unreachable, waitsForQuorum, disk, removed, damage } = node;
  if (removed === true) return 'removed';
  if (damage !== undefined) return 'damaged';
  if (disk !== undefined) return `disk-${disk.problem}`;
  if (unreachable !== undefined) return 'unreachable';
  if (slowToAnswer === true) return 'slow';
  if (waitsForQuorum === true) return 'waiting';
  if (isUnchecked(node)) return 'unchecked';
  if (hasProblem(node)) return 'impaired';
  return state === 'running' ? 'up' : state;
}

function formatRole(node: NodeStatus): string {
  const { raft, removed, learner } = node;
  if (removed === true) return '-';
  if (learner === true) return 'learner';
  if (raft === null) return isCentral(node) ? '-' : 'worker';
  return raft.learner === true ? 'learner' : raft.role;
}

function wideNodeCells(node: NodeStatus, hasMixedCode: boolean): readonly string[] {
  const active = node.units.filter((unit) => unit.state === 'active').length;
  return [
    node.hostname,
    node.pid === null ? '-' : String(node.pid),
    node.memberId ?? '-',
    node.peerUrls[0] ?? '-',
    `${active}/${node.units.length}`,
    formatDevCell(node, hasMixedCode),
  ];
}

/**
 * Lists the programs that run code from a working tree, as in "etcd2 0123456789ab". If there are
 * none, but Corral was rebuilt between the starts of two nodes, shows "installed 0123456789ab".
 */
function formatDevCell({ dev, code }: NodeStatus, hasMixedCode: boolean): string {
  const devPrograms = Object.entries(dev).map(([program, hash]) => `${program} ${hash}`);
  const installed = hasMixedCode && code !== undefined ? `installed ${code}` : '-';
  return devPrograms.join(', ') || installed;
}

const listedUnitsMax = 20;

function applicationLines({ status, fleet }: StatusView, wide: boolean): readonly string[] {
  // The fleet section lists fleet's units. Repeat one only for restarts or a problem, which fleet may not know of.
  const fleetUnits = new Map(
    fleet?.units.filter(({ wanted }) => wanted !== 'inactive').map((unit) => [unit.name, unit]),
  );
  const nodes = status.nodes.map(({ name: node, userUnits = [] }) => ({
    name: node,
    userUnits: userUnits.filter(({ name, state, restarts = 0, problem }) => {
      const place = fleetUnits.get(name)?.places.find((candidate) => candidate.node === node);
      if (place === undefined || restarts > 0 || state === 'paused') return true;
      return problem !== undefined && problem !== place.sub;
    }),
  }));
  const groups = wide ? groupUserUnits(nodes) : foldUserUnits(nodes);
  const rows = groups.map((group) => [
    `  ${group.name}`,
    formatUserUnitState(group),
    group.restarts === undefined
      ? '-'
      : `${group.restarts} restart${group.restarts === 1 ? '' : 's'}`,
    group.nodes,
  ]);
  return unitSection('application', rows, wide);
}

/**
 * Lists the problems of units. If the status also shows the user's units, the list gets the heading
 * "details", which separates it from the sections above.
 */
function unitProblemLines(status: ClusterStatus, wide: boolean): readonly string[] {
  const lines = formatUnitProblems(status, { warnings: wide });
  const hasApplication = status.nodes.some(({ userUnits }) => userUnits !== undefined);
  return hasApplication && lines.length > 0 ? ['details', ...lines] : lines;
}

function unitSection(
  title: string,
  rows: readonly (readonly string[])[],
  wide: boolean,
): readonly string[] {
  if (rows.length === 0) return [];
  const listedRows = wide ? rows : rows.slice(0, listedUnitsMax);
  const hiddenCount = rows.length - listedRows.length;
  return [
    title,
    ...tableLines(listedRows),
    ...(hiddenCount === 0 ? [] : [`  and ${hiddenCount} more; use -o wide to show all`]),
  ];
}

function fleetLines(fleet: FleetStatus | null, wide: boolean): readonly string[] {
  if (fleet === null)
    return ['fleet', '  the store is unavailable, so units cannot be listed or scheduled'];
  const { units } = fleet;
  // List wrongly duplicated units first, so that they are not hidden if the list is cut at `listedUnitsMax`.
  const activeUnits = [
    ...units.filter(({ duplicatedOn }) => duplicatedOn !== undefined),
    ...units.filter(
      ({ duplicatedOn, wanted }) => duplicatedOn === undefined && wanted !== 'inactive',
    ),
  ];
  const isFolded = !wide && activeUnits.length > unfoldedRowsMax;
  const rows = (isFolded ? foldFleetUnits(activeUnits) : activeUnits).map((unit) => [
    `  ${unit.name}`,
    formatPlacement(unit),
  ]);
  return unitSection('fleet', rows, wide);
}

/**
 * Merges the running instances of each template unit, such as web@1 and web@2, into one entry. Units that are
 * not running normally stay separate, and come first in the result.
 */
function foldFleetUnits(units: readonly FleetUnit[]): readonly FleetUnit[] {
  const isRunning = ({ places, duplicatedOn }: FleetUnit): boolean =>
    duplicatedOn === undefined && places.length > 0 && places.every(({ sub }) => sub === 'running');
  const runningUnits = units.filter(isRunning);
  const labels = labelInstances(runningUnits.map(({ name }) => name));
  const { compare } = new Intl.Collator('en', { numeric: true });
  const merged = new Map<string, FleetUnit>();
  for (const unit of runningUnits) {
    const name = labels.get(unit.name) ?? unit.name;
    const places = [...(merged.get(name)?.places ?? []), ...unit.places]
      .sort((a, b) => compare(a.node, b.node))
      .filter(({ node }, i, sorted) => node !== sorted[i - 1]?.node);
    merged.set(name, { ...unit, name, places });
  }
  return [...units.filter((unit) => !isRunning(unit)), ...merged.values()];
}

/** Describes the state of a fleet unit on its nodes, for example "running on n1 w1, failed on w2". */
function formatPlacement({ places: placements, why: reason, duplicatedOn }: FleetUnit): string {
  if (duplicatedOn !== undefined)
    return `DUPLICATED: running on ${duplicatedOn.join(' ')}, but should run on only one node`;
  if (placements.length === 0) return `not scheduled: ${reason ?? 'it has not been started'}`;
  const nodes = new Map<string, string[]>();
  for (const { node, sub: subState } of placements)
    nodes.set(subState, [...(nodes.get(subState) ?? []), node]);
  return [...nodes].map(([state, names]) => `${state} on ${formatNodeList(names)}`).join(', ');
}
