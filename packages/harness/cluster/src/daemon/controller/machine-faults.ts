// Applies disk, power and clock faults through each node's `MachineFaultControl`, and brings a member
// back when its disk is healed.
import { KeyedSerialQueue, errorFields, seededPrng } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import { getAffectedNodes, getMachineEffect } from '@corral/check/faults';
import type { Fault, FaultRecord, UnsyncedData } from '@corral/check/faults';
import { healthyMachineRule } from '../../model/runtime/machine-faults.js';
import type { MachineRule } from '../../model/runtime/machine-faults.js';
import type { NodeHandle, NodeRuntime } from '../../model/runtime/runtime.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';

export type MachineFaultsOptions = {
  readonly runtime: Pick<NodeRuntime, 'holdCloses'>;
  readonly getHandle: (node: string) => NodeHandle;
  readonly listFaults: () => readonly FaultRecord[];
  /** Whether the node's member responds, and has noticed that its disk works again. */
  readonly hasRecovered: (node: string) => Promise<boolean>;
  /** Starts a node, subject to the boot timeout. */
  readonly start: (node: string) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
};

/**
 * How long `recover` waits for a member. After that, it returns anyway, and the status shows the member's
 * problem.
 */
const recoveryTimeoutMs = 15_000;
const pollIntervalMs = 100;
/**
 * How long relayed connections stay silent after a power loss. The host's kernel answers their TCP keepalives, so
 * without a limit, a client that correctly relies on those would hang. Node.js needs 11 s at least to give up.
 */
const relaySilenceMs = 10_000;

export class MachineFaults {
  readonly #options: MachineFaultsOptions;
  /** Serializes the changes to each node's machine. A node must not start while a change is in progress. */
  readonly #changes = new KeyedSerialQueue();
  /** The nodes whose member may not have recovered from a disk fault yet, even if the fault is already healed. */
  readonly #unrecoveredNodes = new Set<string>();
  /** The nodes whose disks are currently filled by a fault. */
  readonly #fullDiskNodes = new Set<string>();
  readonly #restarting = new Set<string>();
  readonly #rebooting = new Set<string>();
  readonly #silenceTimers = new Map<string, Timer>();

  constructor(options: MachineFaultsOptions) {
    this.#options = options;
  }

  /** Whether the node is rebooting because a failed disk was healed. */
  isRebooting(node: string): boolean {
    return this.#rebooting.has(node);
  }

  /**
   * Applies the node's active disk and clock faults. `injected` is the fault that was just added, if any. If
   * it requests a full disk, the disk is filled again, in case programs have freed space since an earlier
   * fault filled it.
   */
  update(node: string, injected?: Fault): Promise<void> {
    return this.#changes.run(node, async () => {
      const rule = combineMachineRule(this.#options.listFaults(), node);
      if (rule.diskError !== undefined || rule.syncDelayMs > 0) this.#unrecoveredNodes.add(node);
      const wasFilled = this.#fullDiskNodes.delete(node);
      if (rule.diskError === 'ENOSPC') this.#fullDiskNodes.add(node);
      const { machine } = this.#options.getHandle(node);
      await machine?.setRule(rule);
      if (wasFilled && injected !== undefined && getMachineEffect(injected)?.diskError === 'ENOSPC')
        await machine?.refillDisks?.();
    });
  }

  /**
   * Kills a node without notice to its peers, and returns how much file data each of its disks from `--disk` had
   * not synced.
   */
  async cutPower(node: string): Promise<readonly UnsyncedData[]> {
    const { runtime, getHandle, clock } = this.#options;
    const handle = getHandle(node);
    const cut = async () => {
      await runtime.holdCloses?.(node, true);
      return handle.machine?.cutPower?.() ?? handle.kill().then(() => undefined);
    };
    const disks = await cut().catch((error: unknown) => {
      this.endSilence(node);
      throw error;
    });
    const timer = clock.setTimer(relaySilenceMs, () => this.endSilence(node), { background: true });
    this.#silenceTimers.get(node)?.cancel();
    this.#silenceTimers.set(node, timer);
    return [...(disks ?? [])].map(([path, bytes]) =>
      bytes.kind === 'present'
        ? { node, path, bytes: bytes.value }
        : { node, path, bytes: null, reason: bytes.reason },
    );
  }

  /** Resets the relayed connections that a power loss has left open. A failure is only logged. */
  endSilence(node: string): void {
    const { runtime, logger } = this.#options;
    this.#silenceTimers.get(node)?.cancel();
    runtime.holdCloses?.(node, false).catch((error: unknown) => {
      logger.error('cannot reset the connections of a node', { node, ...errorFields(error) });
    });
  }

  /**
   * Applies a node's active disk and clock faults again. Call this before the node starts, because the node
   * may have a new handle that does not know about these faults.
   */
  async prepareStart(node: string): Promise<void> {
    await this.#changes.run(node, async () => {
      const handle = this.#options.getHandle(node);
      // Kill a node that needs a reboot, because its units could not shut down cleanly on the failed disk.
      if ((await handle.machine?.needsReboot?.()) === true) await handle.kill();
    });
    if (listMachineFaults(this.#options.listFaults(), node).length > 0) await this.update(node);
  }

  /**
   * Simulates the loss of unsynced writes on `nodes`. `killed` resolves to the nodes whose kill succeeded,
   * and all others are skipped. Each node gets its own seed, so that members with the same log lose different
   * writes.
   */
  async loseUnsyncedData(
    nodes: readonly string[],
    seed: number,
    killed: Promise<readonly string[]>,
  ): Promise<NonNullable<FaultRecord['losses']>> {
    const losses = nodes.map((node) =>
      this.#changes.run(node, async () => {
        if (!(await killed).includes(node)) return [];
        const { machine } = this.#options.getHandle(node);
        const { disks = [], store } = (await machine?.getDiskCoverage()) ?? {};
        if (disks.length > 0 && store !== 'simulated') return [];
        const nodeSeed = seededPrng(seed)
          .fork(node)
          .below(2 ** 31);
        const result = await machine?.loseUnsyncedData(nodeSeed);
        return result === undefined ? [] : [{ node, ...result }];
      }),
    );
    return (await Promise.all(losses)).flat();
  }

  /**
   * Waits for a member whose disk was healed. A member that exited on an I/O error is restarted at
   * once, because its unit would wait for RestartSec.
   */
  async recover(node: string): Promise<void> {
    const { getHandle, listFaults, hasRecovered, clock } = this.#options;
    await this.#rebootIfNeeded(node);
    const deadline = clock.now() + recoveryTimeoutMs;
    let isRestarted = false;
    while (this.#unrecoveredNodes.has(node) && clock.now() < deadline) {
      const { diskError, syncDelayMs } = combineMachineRule(listFaults(), node);
      if (diskError !== undefined) return;
      const { state, units } = await getHandle(node).inspect({ units: true, fresh: true });
      if (state !== 'running') return;
      const store = units.find(({ name }) => name === storeUnit);
      if (store?.state === 'failed' || store?.detail === 'restarting') {
        if (isRestarted && !this.#restarting.has(node)) return;
        isRestarted = true;
        this.#restartStore(node);
      } else if ((store?.state === 'inactive' && !isRestarted) || (await hasRecovered(node))) {
        if (syncDelayMs === 0) this.#unrecoveredNodes.delete(node);
        return;
      }
      await clock.sleep(pollIntervalMs);
    }
  }

  /**
   * Reboots a running node whose disk had failed. Starting the node is enough, because `prepareStart` kills
   * it first. For the same reason, a paused node reboots when it is resumed.
   */
  async #rebootIfNeeded(node: string): Promise<void> {
    const handle = this.#options.getHandle(node);
    if ((await handle.machine?.needsReboot?.()) !== true) return;
    if ((await handle.inspect({ units: false, fresh: true })).state !== 'running') return;
    this.#rebooting.add(node);
    await this.#options.start(node).finally(() => this.#rebooting.delete(node));
  }

  /**
   * Restarts the node's etcd unit in the background, because the unit may become active only when there is a
   * quorum.
   */
  #restartStore(node: string): void {
    if (this.#restarting.has(node)) return;
    this.#restarting.add(node);
    const { getHandle, logger } = this.#options;
    void getHandle(node)
      .restartUnit(storeUnit)
      .catch((error: unknown) => {
        logger.error('cannot restart a member after a disk fault', {
          node,
          ...errorFields(error),
        });
      })
      .finally(() => this.#restarting.delete(node));
  }
}

export function listMachineFaults(
  faults: readonly FaultRecord[],
  node: string,
): readonly FaultRecord[] {
  return faults.filter(
    ({ spec }) => getMachineEffect(spec) !== undefined && getAffectedNodes(spec).includes(node),
  );
}

/**
 * Combines a node's disk and clock faults into one rule. Delays and offsets add up, and an I/O error takes
 * precedence over a full disk.
 */
export function combineMachineRule(faults: readonly FaultRecord[], node: string): MachineRule {
  return listMachineFaults(faults, node).reduce((rule, { spec }): MachineRule => {
    const added = { ...healthyMachineRule, ...getMachineEffect(spec) };
    return {
      syncDelayMs: rule.syncDelayMs + added.syncDelayMs,
      diskError: rule.diskError === 'EIO' ? 'EIO' : (added.diskError ?? rule.diskError),
      clockOffsetMs: rule.clockOffsetMs + added.clockOffsetMs,
    };
  }, healthyMachineRule);
}
