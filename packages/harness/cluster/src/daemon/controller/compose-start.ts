// Starts the containers of a Compose project in the order of `depends_on`, and waits as `docker compose up --wait`
// does. A node remembers that its container was started, and starts it at every later boot without this code.
import { ClusterError, shellQuote } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { sortByDependencies } from '../../model/plan/compose-order.js';
import { composeScriptPath, composeSetupUnit } from '../../model/plan/compose-plan.js';
import type { ComposeContainer, DependencyCondition } from '../../model/plan/compose-plan.js';
import { endRestartDelayScript } from '../../model/plan/compose-restart.js';
import type { NodeHandle, NodeUnitInfo } from '../../model/runtime/runtime.js';
import { viewLogsRemedy } from '../../model/status/boot-errors.js';
import { findFullDiskScript, toFullDiskError } from '../../model/status/compose-room.js';
import { formatNodeList } from '../../model/status/node-names.js';

type Member = {
  readonly node: NodeHandle;
  readonly container: ComposeContainer;
  /** The dependents of an `abandoned` container start without it, and those of a `failed` one do not start. */
  phase: 'waiting' | 'started' | 'abandoned' | 'failed';
  /** The last state of the container's unit. */
  unit?: NodeUnitInfo | undefined;
  /** When the container was first seen to run since its last restart. */
  runningSince: number;
  /** After this time, a container that is down has failed. */
  deadline: number;
  /** Whether the container has been restarted once more at its deadline. */
  hadLastAttempt?: boolean;
  /** Until this time, an unhealthy container may still be helped by another one, such as a setup job. */
  excusedUntil: number;
};

const pollIntervalMs = 200;
/** A container that crashes at its start runs for a moment, so it only counts after this time. */
const stableMs = 1_000;
/** A container may exit or be unhealthy until its peers are up, so it gets this much time. */
const graceMs = 60_000;
/** From this many restarts on, a run no longer extends the container's deadline. */
const loopRestartsMin = 3;
const lastAttemptMs = 5_000;
const logLineCount = 15;

export class ComposeStart {
  readonly #members: readonly Member[];
  readonly #clock: Clock;

  constructor(nodes: readonly NodeHandle[], clock: Clock) {
    this.#clock = clock;
    this.#members = nodes.flatMap((node): Member | [] => {
      const { compose: container } = node.plan;
      return container === undefined
        ? []
        : {
            node,
            container,
            phase: 'waiting',
            runningSince: Infinity,
            deadline: Infinity,
            excusedUntil: 0,
          };
    });
  }

  /** Returns a text such as "db to be healthy". */
  describeWait(): string {
    const names = new Map<string, string[]>();
    for (const member of this.#members.filter(
      (other) => other.phase === 'started' && !this.#isReady(other),
    )) {
      const goal = member.container.isJob
        ? 'complete'
        : member.unit?.container?.health
          ? 'be healthy'
          : 'stay up';
      names.getOrInsert(goal, []).push(member.node.plan.name);
    }
    return (
      [...names].map(([goal, nodes]) => `${formatNodeList(nodes)} to ${goal}`).join(', ') ||
      'the containers to start'
    );
  }

  /**
   * Resolves once each container is healthy, runs or has completed. Throws ClusterError E_FAILED if one fails. With
   * `onFailure`, it reports that instead, and continues with the containers that do not depend on the failed one.
   */
  async run(signal: AbortSignal, onFailure?: (error: ClusterError) => void): Promise<void> {
    await this.#createWithSharedVolumes(signal);
    for (;;) {
      const errors = await Promise.all(this.#members.map((member) => this.#observe(member)));
      signal.throwIfAborted();
      for (const error of errors.filter((other) => other !== undefined)) {
        if (onFailure === undefined) throw error;
        onFailure(error);
      }
      const startable = this.#members.filter(
        (member) => member.phase === 'waiting' && this.#canStart(member),
      );
      const isPending = (member: Member): boolean =>
        member.phase === 'started' && !this.#isReady(member);
      if (startable.length === 0 && !this.#members.some(isPending)) return;
      await Promise.all(startable.map((member) => this.#start(member)));
      await this.#clock.sleep(pollIntervalMs, { signal });
    }
  }

  /**
   * The first image with files at a volume's path fills the volume. Like Compose, this therefore creates the containers
   * in the order of their dependencies, before any of them starts. `#observe` reports a failure.
   */
  async #createWithSharedVolumes(signal: AbortSignal): Promise<void> {
    for (const node of sortByDependencies(this.#members.map((member) => member.node))) {
      if (node.plan.compose?.sharedVolumes === undefined) continue;
      signal.throwIfAborted();
      await node.run?.(`${composeScriptPath} create`);
    }
  }

  async #start(member: Member): Promise<void> {
    await member.node.run?.(`${composeScriptPath} start`);
    member.phase = 'started';
    member.deadline = this.#clock.now() + graceMs;
  }

  /** Returns an error if the container has just failed. */
  async #observe(member: Member): Promise<ClusterError | undefined> {
    if (member.phase !== 'started') return undefined;
    const { units, missingUnits } = await member.node.inspect({ units: true, fresh: true });
    this.#update(
      member,
      missingUnits === undefined
        ? units.find(({ name }) => name === member.container.unit)
        : undefined,
    );
    await this.#grantLastAttempt(member);
    const isCreated = !units.some(
      ({ name, state }) => name === composeSetupUnit && state === 'failed',
    );
    const problem = isCreated ? this.#findProblem(member) : 'cannot be created';
    if (problem === undefined) return undefined;
    const dependencies = this.#listDependenciesOn(member);
    const isOptional =
      isCreated && dependencies.length > 0 && dependencies.every(({ isRequired }) => !isRequired);
    member.phase = isOptional ? 'abandoned' : 'failed';
    return isOptional
      ? undefined
      : toError(member, problem, isCreated ? member.container.unit : composeSetupUnit);
  }

  /** The restart delay has grown to about the grace period by its end, so the last attempt may be long ago. */
  async #grantLastAttempt(member: Member): Promise<void> {
    const { node, container, unit, deadline, hadLastAttempt = false } = member;
    if (hadLastAttempt || unit?.detail !== 'restarting' || this.#clock.now() < deadline) return;
    await node.run?.(`sh -c ${shellQuote(endRestartDelayScript)} ${shellQuote(container.unit)}`);
    member.hadLastAttempt = true;
    member.deadline = this.#clock.now() + lastAttemptMs;
  }

  #update(member: Member, unit: NodeUnitInfo | undefined): void {
    const now = this.#clock.now();
    const isRunning = unit?.state === 'active' && unit.container?.state === 'running';
    if (!isRunning || unit.restarts !== member.unit?.restarts) member.runningSince = Infinity;
    if (isRunning) member.runningSince = Math.min(member.runningSince, now);
    member.unit = unit;
    if (this.#isReady(member) || (isRunning && (unit.restarts ?? 0) < loopRestartsMin))
      member.deadline = now + graceMs;
    const mayHelp = (other: Member): boolean =>
      other.phase === 'waiting' || (other.container.isJob && !meets(other, 'completed'));
    const hasFailure = this.#members.some(({ phase }) => phase === 'failed');
    if (unit?.container?.health === 'unhealthy' && !hasFailure && this.#members.some(mayHelp))
      member.excusedUntil = now + graceMs;
  }

  #findProblem(member: Member): string | undefined {
    const { state, detail, container, restarts = 0 } = member.unit ?? {};
    const now = this.#clock.now();
    const exit = container === undefined ? '' : ` with code ${container.exitCode}`;
    if (state === 'failed')
      return container?.state === 'created' ? 'cannot start' : `has exited${exit}`;
    const mustBeHealthy = this.#listDependenciesOn(member).some(
      ({ condition }) => condition === 'healthy',
    );
    if (container?.health === 'unhealthy' && (mustBeHealthy || now >= member.excusedUntil))
      return 'is unhealthy';
    if (mustBeHealthy && detail === 'done')
      return 'has exited, but another service needs it to be healthy';
    if (container?.state !== 'running') {
      if (now < member.deadline) return undefined;
      return restarts > 0 ? `keeps exiting${exit}` : 'does not stay up';
    }
    return mustBeHealthy && container.health === undefined
      ? 'has no health check, but another service needs it to be healthy'
      : undefined;
  }

  #listDependenciesOn({ container }: Member): ComposeContainer['dependsOn'] {
    return this.#members
      .flatMap((other) => other.container.dependsOn)
      .filter(({ service }) => service === container.service);
  }

  #canStart({ container }: Member): boolean {
    return container.dependsOn.every(({ service, condition }) =>
      this.#members.every(
        (other) => other.container.service !== service || meets(other, condition),
      ),
    );
  }

  #isReady(member: Member): boolean {
    if (meets(member, 'completed')) return true;
    if (member.container.isJob) return false;
    if (member.unit?.container?.health !== undefined) return meets(member, 'healthy');
    return this.#clock.now() - member.runningSince >= stableMs;
  }
}

/**
 * Starts or unpauses the container of a running node again, if it was started before and is not up. Returns whether
 * it was not up, in which case `ComposeStart` has to wait for it.
 */
export async function resumeService(node: NodeHandle): Promise<boolean> {
  const { compose } = node.plan;
  if (compose === undefined) return false;
  const { units } = await node.inspect({ units: true, fresh: true });
  const { detail, container } = units.find(({ name }) => name === compose.unit) ?? {};
  const isHealthy = (container?.health ?? 'healthy') === 'healthy';
  if (detail === 'done' || (container?.state === 'running' && isHealthy)) return false;
  await node.run?.(
    `docker ps --quiet --filter status=paused | xargs -r docker unpause
    systemctl reset-failed ${shellQuote(compose.unit)}
    systemctl start ${composeSetupUnit}`,
  );
  return true;
}

function meets({ unit, phase }: Member, condition: DependencyCondition): boolean {
  const results = {
    started: (unit?.container?.state ?? 'created') !== 'created',
    healthy: unit?.container?.health === 'healthy',
    completed: unit?.detail === 'done',
  };
  return phase === 'abandoned' || results[condition];
}

async function toError(
  { node, container, unit }: Member,
  problem: string,
  logUnit: string,
): Promise<ClusterError> {
  const { name } = node.plan;
  const diskError = toFullDiskError(name, (await node.run?.(findFullDiskScript))?.stdout);
  if (diskError !== undefined) return diskError;
  const health =
    unit?.container?.health === 'unhealthy'
      ? await node.run?.(`${composeScriptPath} health`)
      : undefined;
  const log = [
    ...(await node.lastLogLines(logLineCount, logUnit)),
    ...(health?.stdout.split('\n').filter(Boolean) ?? []),
  ];
  return new ClusterError(
    'E_FAILED',
    `the ${container.isJob ? 'job' : 'service'} ${name} ${problem}`,
    {
      details: { node: name, log },
      remedies: [viewLogsRemedy(node), 'fix the cause that the log shows'],
    },
  );
}
