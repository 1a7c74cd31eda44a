// Generates a vitest test that replays the user's recorded actions while a workload writes. The test
// gives the leadership to the member that had it in the recording, so that each fault hits the same
// roles regardless of the election results. Does no I/O.
import type { ClusterStatus } from '@corral/cluster';
import {
  clientEndpoint,
  getAffectedNodes,
  getParameterValues,
  getPartitionSides,
} from '@corral/check/faults';
import type { Fault } from '@corral/check/faults';
import type { Step } from '../actions/steps.js';
import type { UserAction } from '../actions/user-action.js';
import { ActiveFaults } from './active-faults.js';
import { addExpiredKeys, generateValueChecks, generateWrite } from './key-writes.js';

export const testFileName = 'by-hand.test.ts';

export function generateTestFile(status: ClusterStatus, steps: readonly Step[]): string {
  const changes = steps.flatMap(({ order: action }) =>
    action.kind === 'write' ? [action.change] : [],
  );
  const durationsMs = steps.map(({ order: action }) => ('forMs' in action && action.forMs) || 0);
  const timeoutMs = durationsMs.reduce((sum, forMs) => sum + forMs + 30_000, 60_000);
  const body = [
    'const load = cluster.workload({ seed });',
    'await load.start();',
    ...new Replay(status, addExpiredKeys(steps)).generate(),
    '',
    `await cluster.waitFor.converged({ within: '30s' });`,
    'const history = await load.stop();',
    'expect(history).toHaveLostNoAcknowledgedWrite();',
    ...generateValueChecks(changes),
  ];
  const options = `{ timeout: ${formatNumberLiteral(timeoutMs)} }`;
  return `// Replays the actions recorded in the dashboard of the cluster "${status.name}" while a workload runs.
// Save it in a project that has installed Corral, or in the directory examples/ of a clone, and run:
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

const waitForWrites = 'await load.progress(20, 30_000);';

class Replay {
  readonly #steps: readonly Step[];
  readonly #members: readonly string[];
  /** Maps each node to its name in the test's cluster, whose nodes are numbered without gaps. */
  readonly #names: ReadonlyMap<string, string>;
  readonly #active = new ActiveFaults();
  /** The statements so far, in blocks that blank lines separate. */
  readonly #blocks: (readonly string[])[] = [];
  /** The calls of the latest recoveries, which are not in `#blocks` yet. */
  readonly #recoveryCalls: string[] = [];

  constructor({ nodes }: ClusterStatus, steps: readonly Step[]) {
    const listNames = (role: string) =>
      nodes.filter((node) => node.role === role).map(({ name }) => name);
    this.#members = listNames('central');
    this.#names = new Map([
      ...this.#members.map((name, i) => [name, `n${i + 1}`] as const),
      ...listNames('worker').map((name, i) => [name, `w${i + 1}`] as const),
      [clientEndpoint, clientEndpoint],
    ]);
    this.#steps = steps;
  }

  generate(): readonly string[] {
    for (const step of this.#steps) {
      this.#addExpiries(step.at);
      this.#addStep(step);
    }
    this.#addExpiries(Number.MAX_SAFE_INTEGER);
    const { list: faults, stoppedNodes } = this.#active;
    const finalStep = { before: { leader: null }, fault: null, at: 0 };
    if (faults.length > 0) this.#addStep({ ...finalStep, order: { kind: 'heal', target: {} } });
    for (const node of stoppedNodes)
      this.#addStep({ ...finalStep, order: { kind: 'act', node, action: 'start' } });
    this.#flushRecoveries();
    return this.#blocks.flatMap((block) => ['', ...block]);
  }

  #addExpiries(time: number): void {
    if (this.#active.list.every(({ expiresAt }) => expiresAt > time)) return;
    this.#flushRecoveries();
    const waits = this.#active.expire(time).flatMap(({ step, expiresAt }) => {
      const timeout = formatNumberLiteral(Math.round(expiresAt - step.at) + 30_000);
      return [
        `await expect.poll(() => cluster.faults(), { timeout: ${timeout} })`,
        `  .not.toContainEqual(expect.objectContaining(${this.#formatFaultId(step)}));`,
      ];
    });
    this.#blocks.push([...waits, ...this.#generateWaits()]);
  }

  #addStep(step: Step): void {
    const { order: action } = step;
    // Recoveries run concurrently until they restore the quorum, because a real etcd waits for one to start.
    if (!isRecovery(action) || this.#active.predictQuorum(this.#members) === 'kept')
      this.#flushRecoveries();
    const block = this.#generateStep(step);
    if (block.length > 0) this.#blocks.push(block);
  }

  #flushRecoveries(): void {
    const calls = this.#recoveryCalls.splice(0);
    if (calls.length === 0) return;
    const call = calls.length === 1 ? calls[0] : `Promise.all([${calls.join(', ')}])`;
    this.#blocks.push([`await ${call};`, ...this.#generateWaits()]);
  }

  #generateStep(step: Step): readonly string[] {
    const { order: action } = step;
    if (action.kind === 'write')
      return generateWrite(action.change, this.#nameVariable('etcd', step));
    if (listNodes(action).some((node) => !this.#names.has(node)))
      return ['// Skipped: a node of this step has left the cluster.'];
    const call = this.#generateCall(action);
    if (call === undefined)
      return ['// Skipped: this step healed a fault that was not injected from the dashboard.'];
    const leaderMove = this.#generateLeaderMove(step);
    this.#active.apply(step);
    if (isRecovery(action)) {
      this.#recoveryCalls.push(call);
      return [];
    }
    const isNamedLater =
      ('forMs' in action && action.forMs !== undefined) ||
      this.#steps.some(({ order }) => order.kind === 'heal' && order.target.id === step.fault);
    const assignment = isNamedLater ? `const ${this.#nameVariable('fault', step)} = ` : '';
    return [...leaderMove, `${assignment}await ${call};`, ...this.#generateWaits()];
  }

  #generateCall(action: UserAction): string | undefined {
    switch (action.kind) {
      case 'isolate':
        return `cluster.isolate(${formatArgs(this.#formatName(action.node), action.forMs)})`;
      case 'act':
        return `cluster.act(${this.#formatName(action.node)}, '${action.action}')`;
      case 'fault':
        return generateFaultCall(action.spec, action.forMs, (node) => this.#formatName(node));
      case 'heal': {
        const { id, node } = action.target;
        if (node !== undefined) return `cluster.heal(${this.#formatName(node)})`;
        if (id === undefined) return 'cluster.heal()';
        const fault = this.#active.find(id);
        return fault && `cluster.heal(${this.#formatFaultId(fault.step)})`;
      }
      default:
        return action satisfies never;
    }
  }

  #generateLeaderMove({ before: { leader } }: Step): readonly string[] {
    if (leader === null || this.#members.length === 1) return [];
    if (!this.#active.canMoveLeaderTo(leader, this.#members)) return [];
    return [`await cluster.moveLeader(${this.#formatName(leader)});`];
  }

  #generateWaits(): readonly string[] {
    if (this.#active.list.length + this.#active.stoppedNodes.size === 0)
      return [`await cluster.waitFor.healthy({ within: '30s' });`, waitForWrites];
    switch (this.#active.predictQuorum(this.#members)) {
      case 'kept':
        return [waitForWrites];
      case 'lost':
        return [
          `await cluster.waitFor.until('the loss of quorum', ({ leader }) =>`,
          '  leader === null ? true : undefined,',
          ');',
        ];
      case 'unknown':
        return [
          'await load.progress(20, 5_000).catch(() => undefined); // The faults may block writes.',
        ];
    }
  }

  #formatFaultId(step: Step): string {
    return `{ id: ${this.#nameVariable('fault', step)}?.id }`;
  }

  #nameVariable(prefix: string, step: Step): string {
    return `${prefix}${this.#steps.indexOf(step) + 1}`;
  }

  #formatName(node: string): string {
    return `'${this.#names.get(node) ?? node}'`;
  }
}

function isRecovery(action: Step['order']): boolean {
  return action.kind === 'heal' || (action.kind === 'act' && action.action === 'start');
}

function generateFaultCall(
  spec: Fault,
  forMs: number | undefined,
  formatName: (node: string) => string,
): string {
  const formatGroup = (names: readonly string[]): string =>
    names.length === 1 ? formatName(names[0] ?? '') : `[${names.map(formatName).join(', ')}]`;
  if (spec.kind === 'kill' || spec.kind === 'pause') {
    const unit = spec.unit === undefined ? [] : [`unit: ${JSON.stringify(spec.unit)}`];
    return `cluster.${spec.kind}(${formatArgs(formatName(spec.node), forMs, unit)})`;
  }
  if (spec.kind === 'no-leader') return `cluster.loseLeader(${formatArgs('', forMs)})`;
  const published = 'links' in spec && spec.published === true ? ['published: true'] : [];
  if (spec.kind === 'cut') {
    const { left, right, isMutual } = getPartitionSides(spec.links);
    const sides = `${formatGroup(left)}, ${formatGroup(right)}`;
    return `cluster.partition(${formatArgs(sides, forMs, isMutual ? published : ['oneWay: true', ...published])})`;
  }
  const fields = [`kind: '${spec.kind}'`];
  if ('node' in spec) fields.push(`node: ${formatName(spec.node)}`);
  if ('links' in spec) {
    const links = spec.links.map(
      ({ from, to }) => `{ from: ${formatName(from)}, to: ${formatName(to)} }`,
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

function listNodes(action: UserAction): readonly string[] {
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
