// Generates a vitest test that replays the user's recorded actions while a workload writes. The
// test refers to nodes by role instead of by name, since the leader may differ between runs. Does no I/O.
import type { ClusterStatus } from '@corral/cluster';
import {
  getAffectedNodes,
  getMachineEffect,
  getParameterValues,
  getPartitionSides,
} from '@corral/check/faults';
import type { Fault } from '@corral/check/faults';
import type { UserAction } from '../actions/user-action.js';
import { NodeVariables } from './node-variables.js';
import type { StepContext, Step } from '../actions/steps.js';

export const testFileName = 'by-hand.test.ts';

/** `finalState` is the cluster's state after the last step. */
export function generateTestFile(
  status: ClusterStatus,
  steps: readonly Step[],
  finalState: StepContext,
): string {
  const variables = new NodeVariables(status.nodes);
  const lines = steps.flatMap((step, index) => {
    const next = steps[index + 1]?.before ?? finalState;
    const isHealedLater = steps.some(
      ({ order: action }) =>
        action.kind === 'heal' && action.target.id !== undefined && action.target.id === step.fault,
    );
    return ['', ...generateStep(step, { steps, variables, next, isHealedLater })];
  });
  const timeoutMs = 60_000 + 15_000 * steps.length;
  const body = [
    'const load = cluster.workload({ seed });',
    'await load.start();',
    ...lines,
    '',
    ...generateCleanup(steps, variables),
    `await cluster.waitFor.converged({ within: '30s' });`,
    'const history = await load.stop();',
    'expect(history).toHaveLostNoAcknowledgedWrite();',
  ];
  const options = `{ timeout: ${formatNumberLiteral(timeoutMs)} }`;
  return `// Replays the actions recorded in the dashboard of the cluster "${status.name}" while a workload runs.
//
//     npx vitest run ${testFileName}
import { expect, test } from 'corral/vitest';
${generateSpecOverride(status)}
test('no acknowledged write is lost', ${options}, async ({ cluster, seed }) => {
${body.map((line) => (line === '' ? '' : `  ${line}`)).join('\n')}
});
`;
}

/** Returns a `test.override` call with this cluster's non-default settings, or '' if there are none. */
function generateSpecOverride({ nodes, runtime, etcd, failover }: ClusterStatus): string {
  const central = nodes.filter(({ role }) => role === 'central').length;
  const workers = nodes.length - central;
  const parts = [
    ...(central === 3 ? [] : [`central: ${central}`]),
    ...(workers === 0 ? [] : [`workers: ${workers}`]),
    ...(runtime === 'process' ? [] : [`runtime: '${runtime}'`]),
    ...(etcd === undefined ? [] : [`store: 'etcd'`]),
    ...(failover === undefined ? [] : [`failover: '${failover}'`]),
  ];
  return parts.length === 0 ? '' : `\ntest.override('spec', { ${parts.join(', ')} });\n`;
}

type ReplayContext = {
  readonly steps: readonly Step[];
  readonly variables: NodeVariables;
  readonly next: StepContext;
  /** Whether a later step heals this step's fault by its ID. */
  readonly isHealedLater: boolean;
};

function generateStep(step: Step, context: ReplayContext): readonly string[] {
  const { variables } = context;
  const { order: action, before } = step;
  // Pass no leader for a `heal` or `start` action, so that the generated test does not look up the current
  // leader. The action must target the same node as the earlier fault.
  const binding = variables.bind(
    listAffectedNodes(step),
    isRecovery(action) ? null : before.leader,
  );
  const call = generateCall(step, context);
  if (call === undefined)
    return ['// Skipped: this step healed a fault that was not injected from the dashboard.'];
  const assignment =
    context.isHealedLater && step.fault !== null ? `const fault${step.fault} = ` : '';
  const leader = before.leader === null ? undefined : variables.getVariable(before.leader);
  const isLeaderLost = hasDeterministicEffect(action) && context.next.leader !== before.leader;
  const waits = generateWaits(step, context, isLeaderLost ? leader : undefined);
  return [...binding, `${assignment}await ${call};`, ...waits];
}

function isRecovery(action: UserAction): boolean {
  return action.kind === 'heal' || (action.kind === 'act' && action.action === 'start');
}

/**
 * Whether the action takes down the same nodes on every run. Faults that only degrade a link or a node can
 * have a different outcome each time.
 */
function hasDeterministicEffect(action: UserAction): boolean {
  if (action.kind === 'isolate') return true;
  if (action.kind === 'act') return action.action !== 'start';
  if (action.kind === 'heal') return false;
  const { spec } = action;
  return (
    ('node' in spec && spec.unit === undefined && getMachineEffect(spec) === undefined) ||
    spec.kind === 'no-leader' ||
    (spec.kind === 'cut' && getPartitionSides(spec.links).isMutual)
  );
}

/** Returns statements that wait for the cluster to react to a step as it did in the recording. */
function generateWaits(
  { order: action, before }: Step,
  { next }: ReplayContext,
  lostLeader: string | undefined,
): readonly string[] {
  if (next.state === 'no-quorum' || next.leader === null) {
    if (before.state === 'no-quorum' || !hasDeterministicEffect(action)) return [];
    return [
      `await cluster.waitFor.until('the loss of quorum', ({ state }) =>`,
      `  state === 'no-quorum' ? true : undefined,`,
      ');',
    ];
  }
  return [
    ...(lostLeader === undefined ? [] : [`await cluster.waitFor.leader({ not: ${lostLeader} });`]),
    ...(next.state === 'healthy' ? [`await cluster.waitFor.healthy({ within: '30s' });`] : []),
    'await load.progress(20);',
  ];
}

function generateCall(
  { order: action }: Step,
  { steps, variables }: ReplayContext,
): string | undefined {
  const nameExpression = (node: string): string => variables.nameExpression(node);
  switch (action.kind) {
    case 'isolate':
      return `cluster.isolate(${formatArgs(nameExpression(action.node), action.forMs)})`;
    case 'act':
      return `cluster.act(${nameExpression(action.node)}, '${action.action}')`;
    case 'heal': {
      const { id, node } = action.target;
      if (node !== undefined) return `cluster.heal({ node: ${nameExpression(node)} })`;
      if (id === undefined) return 'cluster.heal()';
      return steps.some(({ fault }) => fault === id)
        ? `cluster.heal({ id: fault${id}?.id })`
        : undefined;
    }
    case 'fault':
      return generateFaultCall(action.spec, action.forMs, nameExpression);
    default:
      return action satisfies never;
  }
}

function generateFaultCall(
  spec: Fault,
  forMs: number | undefined,
  nameExpression: (node: string) => string,
): string {
  const formatGroup = (names: readonly string[]): string =>
    names.length === 1
      ? nameExpression(names[0] ?? '')
      : `[${names.map(nameExpression).join(', ')}]`;
  if (spec.kind === 'kill' || spec.kind === 'pause') {
    const unit = spec.unit === undefined ? [] : [`unit: ${JSON.stringify(spec.unit)}`];
    return `cluster.${spec.kind}(${formatArgs(nameExpression(spec.node), forMs, unit)})`;
  }
  if (spec.kind === 'no-leader') return `cluster.loseLeader(${formatArgs('', forMs)})`;
  const published = 'links' in spec && spec.published === true ? ['published: true'] : [];
  if (spec.kind === 'cut') {
    const { left, right, isMutual } = getPartitionSides(spec.links);
    const sides = `${formatGroup(left)}, ${formatGroup(right)}`;
    return `cluster.partition(${formatArgs(sides, forMs, isMutual ? published : ['oneWay: true', ...published])})`;
  }
  const fields = [`kind: '${spec.kind}'`];
  if ('node' in spec) fields.push(`node: ${nameExpression(spec.node)}`);
  if ('links' in spec) {
    const links = spec.links.map(
      ({ from, to }) => `{ from: ${nameExpression(from)}, to: ${nameExpression(to)} }`,
    );
    fields.push(`links: [${links.join(', ')}]`, ...published);
  }
  const values = 'node' in spec || 'links' in spec ? getParameterValues(spec) : {};
  for (const [name, value] of Object.entries(values))
    fields.push(
      `${name}: ${typeof value === 'number' ? formatNumberLiteral(value) : JSON.stringify(value)}`,
    );
  return `cluster.inject(${formatArgs(`{ ${fields.join(', ')} }`, forMs)})`;
}

function formatArgs(
  firstArg: string,
  forMs: number | undefined,
  extraOptions: readonly string[] = [],
): string {
  const options = [
    ...extraOptions,
    ...(forMs === undefined ? [] : [`forMs: ${formatNumberLiteral(forMs)}`]),
  ];
  const optionsArg = options.length === 0 ? [] : [`{ ${options.join(', ')} }`];
  return [...(firstArg === '' ? [] : [firstArg]), ...optionsArg].join(', ');
}

function generateCleanup(steps: readonly Step[], variables: NodeVariables): readonly string[] {
  let unhealed: readonly Step[] = [];
  const stopped = new Set<string>();
  for (const step of steps) {
    const { order: action } = step;
    if (action.kind === 'heal') {
      const { id, node } = action.target;
      unhealed = unhealed.filter(
        (faultStep) =>
          (id !== undefined && faultStep.fault !== id) ||
          (node !== undefined && !listAffectedNodes(faultStep).includes(node)),
      );
    } else if (action.kind !== 'act') unhealed = [...unhealed, step];
    else if (action.action === 'stop') stopped.add(action.node);
    else stopped.delete(action.node);
  }
  return [
    ...(unhealed.length === 0 ? [] : ['await cluster.heal();']),
    ...[...stopped].map((node) => `await cluster.act(${variables.nameExpression(node)}, 'start');`),
  ];
}

function listAffectedNodes({ order: action }: Step): readonly string[] {
  switch (action.kind) {
    case 'isolate':
    case 'act':
      return [action.node];
    case 'heal':
      return action.target.node === undefined ? [] : [action.target.node];
    case 'fault':
      return getAffectedNodes(action.spec);
    default:
      return action satisfies never;
  }
}

/** Adds separators, as in `60_000`. */
function formatNumberLiteral(value: number): string {
  if (!Number.isInteger(value)) return String(value);
  return String(value).replace(/\B(?=(\d{3})+$)/g, '_');
}
