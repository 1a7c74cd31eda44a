// Generates a vitest test that replays the recorded steps in order while a workload writes. Nodes
// are identified by the roles that they had, since another node may lead when the test runs. Pure.
import type { ClusterStatus } from '@corral/cluster';
import { measuresOf, nodesOf, sidesOf } from '@corral/trials/faults';
import type { Fault } from '@corral/trials/faults';
import type { Order } from '../orders/order.js';
import { Cast } from './cast.js';
import type { Moment, Step } from '../orders/steps.js';

export const testFileName = 'by-hand.test.ts';

/** Returns the source of the test file. `finalState` is the cluster's state after the last step. */
export function testFileOf(status: ClusterStatus, steps: readonly Step[], end: Moment): string {
  const cast = new Cast(status.nodes);
  const lines = steps.flatMap((step, index) => {
    const next = steps[index + 1]?.before ?? end;
    const isHealed = steps.some(
      ({ order }) =>
        order.kind === 'heal' && order.target.id !== undefined && order.target.id === step.fault,
    );
    return ['', ...stepLines(step, { steps, cast, next, isHealed })];
  });
  const timeoutMs = 60_000 + 15_000 * steps.length;
  const body = [
    'const load = cluster.workload({ seed });',
    'await load.start();',
    ...lines,
    '',
    ...endLines(steps, cast),
    `await cluster.waitFor.converged({ within: '30s' });`,
    'const history = await load.stop();',
    'expect(history).toHaveLostNoAcknowledgedWrite();',
  ];
  const options = `{ timeout: ${grouped(timeoutMs)} }`;
  return `// Replays the actions recorded in the dashboard of the cluster "${status.name}" while a workload runs.
//
//     npx vitest run ${testFileName}
import { expect, test } from 'corral/vitest';
${specLine(status)}
test('no acknowledged write is lost', ${options}, async ({ cluster, seed }) => {
${body.map((line) => (line === '' ? '' : `  ${line}`)).join('\n')}
});
`;
}

/** Returns a `test.override` call for the settings in which the cluster differs from the default test cluster. */
function specLine({ nodes, runtime, etcd, failover }: ClusterStatus): string {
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

type Scene = {
  readonly steps: readonly Step[];
  readonly cast: Cast;
  readonly next: Moment;
  /** Whether a later step heals this step's fault by its ID. */
  readonly isHealed: boolean;
};

function stepLines(step: Step, scene: Scene): readonly string[] {
  const { cast } = scene;
  const { order, before } = step;
  // A recovery must target the node that was broken, so do not rebind that node even if it leads again.
  const binding = cast.bind(touchedBy(step), isMending(order) ? null : before.leader);
  const call = callOf(step, scene);
  if (call === undefined)
    return ['// Skipped: this step healed a fault that was not injected from the dashboard.'];
  const name = scene.isHealed && step.fault !== null ? `const fault${step.fault} = ` : '';
  const leader = before.leader === null ? undefined : cast.variableOf(before.leader);
  const isLost = isCertain(order) && scene.next.leader !== before.leader;
  const waits = waitLines(step, scene, isLost ? leader : undefined);
  return [...binding, `${name}await ${call};`, ...waits];
}

function isMending(order: Order): boolean {
  return order.kind === 'heal' || (order.kind === 'act' && order.action === 'start');
}

/**
 * Whether the action takes out the same nodes on every run. A fault that only degrades nodes can
 * have a different outcome each time.
 */
function isCertain(order: Order): boolean {
  if (order.kind === 'isolate') return true;
  if (order.kind === 'act') return order.action !== 'start';
  if (order.kind === 'heal') return false;
  const { spec } = order;
  return (
    'node' in spec ||
    spec.kind === 'no-leader' ||
    (spec.kind === 'cut' && sidesOf(spec.links).isMutual)
  );
}

/** Returns statements that wait for the state that the cluster had reached before the next recorded step. */
function waitLines(
  { order, before }: Step,
  { next }: Scene,
  lost: string | undefined,
): readonly string[] {
  if (next.state === 'no-quorum' || next.leader === null) {
    if (before.state === 'no-quorum' || !isCertain(order)) return [];
    return [
      `await cluster.waitFor.until('the loss of quorum', ({ state }) =>`,
      `  state === 'no-quorum' ? true : undefined,`,
      ');',
    ];
  }
  return [
    ...(lost === undefined ? [] : [`await cluster.waitFor.leader({ not: ${lost} });`]),
    ...(next.state === 'healthy' ? [`await cluster.waitFor.healthy({ within: '30s' });`] : []),
    'await load.progress(20);',
  ];
}

function callOf({ order }: Step, { steps, cast }: Scene): string | undefined {
  const name = (node: string): string => cast.nameOf(node);
  switch (order.kind) {
    case 'isolate':
      return `cluster.isolate(${args(name(order.node), order.forMs)})`;
    case 'act':
      return `cluster.act(${name(order.node)}, '${order.action}')`;
    case 'heal': {
      const { id, node } = order.target;
      if (node !== undefined) return `cluster.heal({ node: ${name(node)} })`;
      if (id === undefined) return 'cluster.heal()';
      return steps.some(({ fault }) => fault === id)
        ? `cluster.heal({ id: fault${id}?.id })`
        : undefined;
    }
    case 'fault':
      return faultCall(order.spec, order.forMs, name);
    default:
      return order satisfies never;
  }
}

function faultCall(spec: Fault, forMs: number | undefined, name: (node: string) => string): string {
  const group = (names: readonly string[]): string =>
    names.length === 1 ? name(names[0] ?? '') : `[${names.map(name).join(', ')}]`;
  if (spec.kind === 'kill' || spec.kind === 'pause') {
    return `cluster.${spec.kind}(${args(name(spec.node), forMs)})`;
  }
  if (spec.kind === 'no-leader') return `cluster.loseLeader(${args('', forMs)})`;
  if (spec.kind === 'cut') {
    const { left, right, isMutual } = sidesOf(spec.links);
    const sides = `${group(left)}, ${group(right)}`;
    return `cluster.partition(${args(sides, forMs, isMutual ? [] : ['oneWay: true'])})`;
  }
  const fields = [`kind: '${spec.kind}'`];
  if ('node' in spec) fields.push(`node: ${name(spec.node)}`);
  if ('links' in spec) {
    const links = spec.links.map(({ from, to }) => `{ from: ${name(from)}, to: ${name(to)} }`);
    fields.push(`links: [${links.join(', ')}]`);
    fields.push(...measuresOf(spec).map(([measure, amount]) => `${measure}: ${grouped(amount)}`));
  }
  return `cluster.inject(${args(`{ ${fields.join(', ')} }`, forMs)})`;
}

function args(first: string, forMs: number | undefined, more: readonly string[] = []): string {
  const options = [...more, ...(forMs === undefined ? [] : [`forMs: ${grouped(forMs)}`])];
  const last = options.length === 0 ? [] : [`{ ${options.join(', ')} }`];
  return [...(first === '' ? [] : [first]), ...last].join(', ');
}

/** Returns statements that heal the remaining faults and start the nodes that are still stopped. */
function endLines(steps: readonly Step[], cast: Cast): readonly string[] {
  let broken: readonly Step[] = [];
  const stopped = new Set<string>();
  for (const step of steps) {
    const { order } = step;
    if (order.kind === 'heal') {
      const { id, node } = order.target;
      broken = broken.filter(
        (one) =>
          (id !== undefined && one.fault !== id) ||
          (node !== undefined && !touchedBy(one).includes(node)),
      );
    } else if (order.kind !== 'act') broken = [...broken, step];
    else if (order.action === 'stop') stopped.add(order.node);
    else stopped.delete(order.node);
  }
  return [
    ...(broken.length === 0 ? [] : ['await cluster.heal();']),
    ...[...stopped].map((node) => `await cluster.act(${cast.nameOf(node)}, 'start');`),
  ];
}

function touchedBy({ order }: Step): readonly string[] {
  switch (order.kind) {
    case 'isolate':
    case 'act':
      return [order.node];
    case 'heal':
      return order.target.node === undefined ? [] : [order.target.node];
    case 'fault':
      return nodesOf(order.spec);
    default:
      return order satisfies never;
  }
}

/** Formats a number with separators, such as `60_000`. */
function grouped(value: number): string {
  if (!Number.isInteger(value)) return String(value);
  return String(value).replace(/\B(?=(\d{3})+$)/g, '_');
}
