// Injects and heals the faults of a check, and waits until the service's units are back. An `Operator` decides which
// units are started for that.
import type { FaultRecord, FaultSpec } from '@corral/check';
import { ServiceDownError, listStoppedNodes, unlessAborted } from '@corral/check/service';
import type { CheckedService } from '@corral/check/service';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { waitAtMost } from '../../model/runtime/wait-at-most.js';
import type { HostCluster } from './service-cluster.js';

/** Does what a person would have to do after a fault. */
export interface Operator {
  /** How long a unit gets to come up before `attend` is called again. */
  readonly attemptMs: number;
  /** The units that have to be up on the node. */
  listUnits(node: string): readonly string[];
  /** Calls `inject`, and remembers what the fault has stopped. */
  during(
    spec: FaultSpec,
    inject: () => Promise<FaultRecord | undefined>,
  ): Promise<FaultRecord | undefined>;
  /** Boots the nodes, if the healing of their faults would boot them in the wrong order. */
  bootInOrder?(nodes: readonly string[]): Promise<unknown>;
  /** Set if a boot waits for the node's units. Returns whether the boot has reached them. */
  isStarting?(node: string): Promise<boolean>;
  /** Starts the unit if it needs that. Rejects with `ServiceDownError` if it is down, and must not be started. */
  attend(node: string, unit: string, isBooting: boolean): Promise<'settled' | 'unconfirmed'>;
  /** Called when the unit has been seen to stay up. */
  confirm?(node: string): void;
}

/** The healing of faults whose nodes have to boot. `ended` never rejects. */
type Boot = {
  readonly faults: readonly FaultRecord[];
  readonly ended: Promise<unknown>;
  state: 'pending' | 'done' | 'failed';
};

/** The time that it takes to see that a unit stays up. It does not count against the unit. */
export const confirmationMs = 4_000;
const bootPollMs = 500;
/**
 * Starts the unit that is named in `$0`. `reset-failed` also lifts systemd's limit on starts, which repeated
 * kills can reach.
 */
export const startScript = 'systemctl reset-failed -- "$0"; systemctl start --no-block -- "$0"';

export class ServiceRecovery implements Pick<CheckedService, 'inject' | 'heal' | 'restoreUnit'> {
  readonly #cluster: HostCluster;
  readonly #operator: Operator;
  readonly #signal: AbortSignal;
  /** The last boot of each node. */
  readonly #boots = new Map<string, Boot>();
  readonly #activeIds = new Set<number>();

  constructor(
    cluster: HostCluster,
    operator: Operator,
    signal: AbortSignal = new AbortController().signal,
  ) {
    this.#cluster = cluster;
    this.#operator = operator;
    this.#signal = signal;
  }

  async inject(
    ...[spec, options]: Parameters<CheckedService['inject']>
  ): Promise<FaultRecord | undefined> {
    // A fault that interrupts a boot would make the healing of the previous fault fail.
    for (const node of 'node' in spec ? spec.node.split(',') : []) {
      const boot = this.#boots.get(node);
      if (boot?.state === 'pending') await unlessAborted(boot.ended, this.#signal);
    }
    const record = await this.#operator.during(spec, () => this.#cluster.inject(spec, options));
    if (record !== undefined) this.#activeIds.add(record.id);
    return record;
  }

  /**
   * Resolves as soon as the service is starting on every node that has to boot. A boot waits for the units of the
   * cloud-config, but their start is part of the service's recovery.
   */
  async heal(records: readonly FaultRecord[]): Promise<void> {
    for (const { id } of records) this.#activeIds.delete(id);
    const faults = records.filter(({ spec }) => listStoppedNodes(spec).length > 0);
    await Promise.all([
      this.#cluster.heal(records.filter((record) => !faults.includes(record))),
      faults.length > 0 ? this.#boot(faults) : Promise.resolve(),
    ]);
  }

  async restoreUnit(
    node: string,
    withinMs: number,
    signal: AbortSignal = new AbortController().signal,
  ): Promise<string | undefined> {
    const deadline = systemClock.now() + withinMs;
    const boot = this.#boots.get(node);
    const waitForBoot = async (limitMs: number): Promise<void> => {
      if (boot?.state === 'pending' && limitMs > 0)
        await waitAtMost(systemClock, limitMs, () => unlessAborted(boot.ended, signal));
      signal.throwIfAborted();
    };
    await waitForBoot(Math.min(withinMs, this.#operator.attemptMs));
    const problems = await Promise.all(
      this.#operator.listUnits(node).map((unit) => this.#restore(node, unit, deadline, signal)),
    ).catch((error: unknown) => {
      // A round continues to its end. The recovery after it finds the unit again.
      if (error instanceof ServiceDownError && this.#activeIds.size > 0) return [error.message];
      throw error;
    });
    if (problems.flat().length > 0) return problems.flat().join('; ');
    await waitForBoot(deadline - systemClock.now());
    // A slow unit may have outlasted the time limit of the boot, which leaves the faults listed as active.
    if (boot?.state === 'failed') {
      boot.state = 'done';
      await this.#cluster.heal(boot.faults).catch(failTo('heal the faults'));
    }
    return undefined;
  }

  async #boot(faults: readonly FaultRecord[]): Promise<void> {
    const operator = this.#operator;
    const nodes = faults.flatMap(({ spec }) => listStoppedNodes(spec));
    const heal = (): Promise<unknown> => this.#cluster.heal(faults);
    const healing = operator.bootInOrder?.(nodes).then(heal) ?? heal();
    const ended = healing.then(
      () => (boot.state = 'done'),
      () => (boot.state = 'failed'),
    );
    const boot: Boot = { faults, ended, state: 'pending' };
    for (const node of nodes) this.#boots.set(node, boot);
    const waitForStarts = async (): Promise<void> => {
      for (const node of nodes) {
        while (boot.state === 'pending' && (await operator.isStarting?.(node)) !== true)
          await systemClock.sleep(bootPollMs);
      }
    };
    await Promise.race([healing, waitForStarts()]);
  }

  /** Returns the problem of a unit that does not stay up. */
  async #restore(
    node: string,
    unit: string,
    deadline: number,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const [cluster, operator] = [this.#cluster, this.#operator];
    let problem: string | undefined;
    for (;;) {
      // This also follows the last attempt, because a container may have completed or given up during that wait.
      const isBooting = this.#boots.get(node)?.state === 'pending';
      if ((await operator.attend(node, unit, isBooting)) === 'settled') return [];
      if (problem !== undefined) return [problem];
      const remainingMs = Math.max(0, Math.round(deadline - systemClock.now()));
      const isLastAttempt = remainingMs <= operator.attemptMs;
      const within = isLastAttempt ? remainingMs + confirmationMs : operator.attemptMs;
      try {
        await cluster.waitFor.unit(unit, { nodes: node, within, signal });
        operator.confirm?.(node);
        noteRunning(cluster, node, unit);
        return [];
      } catch (error) {
        if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
        if (isLastAttempt) problem = describeFailedWait(error, node, unit);
      }
    }
  }
}

export function noteRunning({ timeline }: HostCluster, node: string, unit: string): void {
  timeline.note(systemClock.now(), `${unit} runs on ${node}`, 'note', [node]);
}

/** Runs a script on the node, with the unit's name as `$0`. */
export function runForUnit(
  cluster: HostCluster,
  script: string,
  node: string,
  unit: string,
): Promise<unknown> {
  return cluster.exec(node, ['sh', '-c', script, unit]).catch(failTo(`control ${unit} on ${node}`));
}

export function failTo(action: string): (cause: unknown) => never {
  return (cause) => {
    throw new ClusterError('E_FAILED', `cannot ${action}: ${errorMessage(cause)}`, { cause });
  };
}

/** Extracts the unit's state from the timeout's message, where it stands between the headline and the unit's log. */
function describeFailedWait(error: unknown, node: string, unit: string): string {
  const message = errorMessage(error);
  const state = message.split(`\n${unit} on ${node}: `)[1]?.split('\n')[0] ?? message;
  return `${unit} never returned on ${node}: ${state}`;
}
