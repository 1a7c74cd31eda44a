// Injects and heals the faults of a check, and brings the service's units back afterward.
import type { FaultRecord } from '@corral/check';
import { listStoppedNodes, listUnitsOn, unlessAborted } from '@corral/check/service';
import type { CheckedService, ServiceLayout } from '@corral/check/service';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { waitAtMost } from '../../model/runtime/wait-at-most.js';
import type { HostCluster } from './service-cluster.js';

/** The healing of faults whose nodes have to boot. `ended` never rejects. */
type Boot = {
  readonly faults: readonly FaultRecord[];
  readonly ended: Promise<unknown>;
  state: 'pending' | 'done' | 'failed';
};

/** How often the start of a unit is repeated. A unit without a restart policy may fail while its peers are down. */
const startIntervalMs = 10_000;
/** The time that it takes to see that a unit stays up. It does not count against the unit. */
const confirmationMs = 4_000;
const bootPollMs = 500;
/**
 * Starts the unit that is named in `$0`. `reset-failed` also lifts systemd's limit on starts, which repeated
 * kills can reach.
 */
export const startScript = 'systemctl reset-failed -- "$0"; systemctl start --no-block -- "$0"';
/** A unit with RemainAfterExit=yes stays active when its processes are killed, so a start would do nothing. */
const startAfterKillScript = `if [ "$(systemctl show --property=SubState -- "$0")" = SubState=exited ]
then systemctl restart --no-block -- "$0"; else ${startScript}; fi`;
/** During a boot, the cloud-config starts the units in its own order. Another node's boot may wait for one that has failed. */
const startIfFailedScript = `if [ "$(systemctl is-active -- "$0")" = failed ]; then ${startScript}; fi`;

export class UnitRecovery implements Pick<CheckedService, 'inject' | 'heal' | 'restoreUnit'> {
  readonly #cluster: HostCluster;
  readonly #layout: ServiceLayout;
  readonly #signal: AbortSignal;
  /** The last boot of each node. */
  readonly #boots = new Map<string, Boot>();
  /** The units that have been killed and not started since, as "NODE UNIT". */
  readonly #killed = new Set<string>();

  constructor(
    cluster: HostCluster,
    layout: ServiceLayout,
    signal: AbortSignal = new AbortController().signal,
  ) {
    this.#cluster = cluster;
    this.#layout = layout;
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
    const record = await this.#cluster.inject(spec, options);
    if ('unit' in spec)
      for (const node of listStoppedNodes(spec)) this.#killed.add(`${node} ${spec.unit}`);
    return record;
  }

  /**
   * Resolves as soon as the service is starting on every node that has to boot. A boot waits for the units of the
   * cloud-config, but their start is part of the service's recovery.
   */
  async heal(records: readonly FaultRecord[]): Promise<void> {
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
    await waitForBoot(Math.min(withinMs, startIntervalMs));
    const problems = await Promise.all(
      listUnitsOn(this.#layout, node).map((unit) => this.#restore(node, unit, deadline, signal)),
    );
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
    const healing = this.#cluster.heal(faults);
    const ended = healing.then(
      () => (boot.state = 'done'),
      () => (boot.state = 'failed'),
    );
    const boot: Boot = { faults, ended, state: 'pending' };
    const nodes = faults.flatMap(({ spec }) => listStoppedNodes(spec));
    for (const node of nodes) this.#boots.set(node, boot);
    const waitForStarts = async (): Promise<void> => {
      for (const node of nodes) {
        while (boot.state === 'pending' && !(await this.#isStarting(node)))
          await systemClock.sleep(bootPollMs);
      }
    };
    await Promise.race([healing, waitForStarts()]);
  }

  #isStarting(node: string): Promise<boolean> {
    const command = ['systemctl', 'is-active', '--', ...listUnitsOn(this.#layout, node)];
    return this.#cluster.exec(node, command).then(
      ({ stdout }) => /^(active|activating|failed)$/m.test(stdout),
      () => false,
    );
  }

  /** Returns the problem of a unit that does not stay up. */
  async #restore(
    node: string,
    unit: string,
    deadline: number,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const cluster = this.#cluster;
    for (;;) {
      const isBooting = this.#boots.get(node)?.state === 'pending';
      const script = isBooting
        ? startIfFailedScript
        : this.#killed.delete(`${node} ${unit}`)
          ? startAfterKillScript
          : startScript;
      await cluster
        .exec(node, ['sh', '-c', script, unit])
        .catch(failTo(`start ${unit} on ${node}`));
      const remainingMs = Math.max(0, Math.round(deadline - systemClock.now()));
      const isLastAttempt = remainingMs <= startIntervalMs;
      const within = isLastAttempt ? remainingMs + confirmationMs : startIntervalMs;
      try {
        await cluster.waitFor.unit(unit, { nodes: node, within, signal });
        cluster.timeline.note(systemClock.now(), `${unit} runs on ${node}`, 'note', [node]);
        return [];
      } catch (error) {
        if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
        if (isLastAttempt) return [describeFailedWait(error, node, unit)];
      }
    }
  }
}

/** Extracts the unit's state from the timeout's message, where it stands between the headline and the unit's log. */
export function describeFailedWait(error: unknown, node: string, unit: string): string {
  const message = errorMessage(error);
  const state = message.split(`\n${unit} on ${node}: `)[1]?.split('\n')[0] ?? message;
  return `${unit} never returned on ${node}: ${state}`;
}

export function failTo(action: string): (cause: unknown) => never {
  return (cause) => {
    throw new ClusterError('E_FAILED', `cannot ${action}: ${errorMessage(cause)}`, { cause });
  };
}
