// Decides when a node may reboot. The cluster must keep its quorum without the node, and the node
// must hold locksmith's reboot lock.
import { ClusterError, errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { LockStatus, RebootLock } from '@corral/locksmith';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type { RolloutEnvironment } from '../rollout/environment.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import {
  hasQuorum,
  servingMembers,
  votersOf,
  withExternalVoters,
} from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { locksmithSettings } from '../../model/store-settings/fleet-and-locksmith.js';

/** How long to wait for missing members to recover on their own. */
const quorumTimeoutMs = 60_000;
const pollIntervalMs = 500;

export type GroupLock = Pick<RebootLock, 'lock' | 'unlock' | 'status'>;

export type RebootCoordinatorOptions = {
  readonly plan: ClusterPlan;
  /**
   * Returns the reboot lock of a group. Undefined for a real etcd, because the lock requires the v2
   * API and the adapter for a real etcd uses only v3.
   */
  readonly getLock: ((group: string) => GroupLock) | undefined;
  readonly clock: Clock;
};

type WaitContext = Pick<RolloutEnvironment, 'status' | 'emit' | 'signal'>;

export class RebootCoordinator {
  readonly #options: RebootCoordinatorOptions;

  constructor(options: RebootCoordinatorOptions) {
    this.#options = options;
  }

  get hasLock(): boolean {
    return this.#options.getLock !== undefined;
  }

  /**
   * Waits until the cluster can spare the node. Returns false if aborted. Throws ClusterError
   * E_NO_QUORUM on timeout.
   */
  async waitForQuorum({ name }: NodePlan, { status, emit, signal }: WaitContext): Promise<boolean> {
    const { clock } = this.#options;
    const startedAt = clock.now();
    for (let hasWarned = false; !signal.aborted; hasWarned = true) {
      const current = await status();
      if (canSpare(current, name)) return true;
      const message = `the cluster would lose quorum without ${name}: ${describeMissingMembers(current, name)}`;
      if (clock.now() - startedAt >= quorumTimeoutMs) {
        throw new ClusterError('E_NO_QUORUM', `${message}. ${name} was not changed`, {
          remedies: [`corral status${nameFlag(current.name)}  # shows how to recover them`],
        });
      }
      if (!hasWarned)
        emit({ kind: 'warning', text: `${message}; waiting for the cluster to recover` });
      await clock.sleep(pollIntervalMs, { signal }).catch(() => undefined);
    }
    return false;
  }

  /** Waits for the reboot lock of the node's group. Returns false if aborted. */
  async lock(node: NodePlan, reason: string, { emit, signal }: WaitContext): Promise<boolean> {
    const { clock } = this.#options;
    const lock = this.#getLock(getLockGroup(node));
    const releasedBy = 'corral';
    for (let lastWarning = ''; !signal.aborted;) {
      const { kind } = await lock
        .lock(node.machineId, reason, { releasedBy })
        .catch((cause: unknown) => {
          const message = `${node.name} cannot acquire the reboot lock, and was not changed`;
          throw new ClusterError('E_FAILED', `${message}: ${errorMessage(cause)}`, { cause });
        });
      if (kind !== 'full') return true;
      const status = await lock.status();
      // The lock was released just now, so retry at once.
      if (status.available > 0) continue;
      const text = `${node.name} is waiting for the reboot lock: ${this.describeHolders(status)}`;
      if (text !== lastWarning) emit({ kind: 'warning', text });
      lastWarning = text;
      await clock.sleep(pollIntervalMs, { signal }).catch(() => undefined);
    }
    return false;
  }

  /** Releases the node's reboot lock. Does nothing if the lock has already been released. */
  async unlock({ machineId }: NodePlan, group: string): Promise<void> {
    await this.#getLock(group).unlock(machineId);
  }

  /**
   * Returns the status of the reboot lock of the node's group, or undefined if the store does not support the
   * lock.
   */
  async lockStatus(node: NodePlan): Promise<LockStatus | undefined> {
    return this.hasLock ? this.#getLock(getLockGroup(node)).status() : undefined;
  }

  /** Returns a text such as `n2 has held it since 2015-10-21T07:28:00.000Z (a new kernel)`. */
  describeHolders({ holders, max }: LockStatus): string {
    if (holders.length === 0) return `it has ${max} slots`;
    return holders
      .map(({ id, note }) => {
        const { plan } = this.#options;
        const name = plan.nodes.find(({ machineId }) => machineId === id)?.name ?? `machine ${id}`;
        if (note === undefined) return `${name} holds it`;
        return `${name} has held it since ${new Date(note.since).toISOString()} (${note.reason})`;
      })
      .join(', ');
  }

  #getLock(group: string): GroupLock {
    const { getLock } = this.#options;
    if (getLock === undefined) throw new Error('the store has no v2 API');
    return getLock(group);
  }
}

/**
 * Whether the node may go down, because the cluster keeps its quorum without it. Also true if the
 * cluster is too small for that but all voters are up, since waiting would not help.
 */
function canSpare(status: ClusterStatus, name: string): boolean {
  const members = withExternalVoters(status);
  const serving = votersOf(servingMembers(members));
  if (!serving.some((member) => member.name === name)) return hasQuorum(members);
  return status.tolerates > 0 || serving.length === votersOf(members).length;
}

function describeMissingMembers({ nodes }: ClusterStatus, name: string): string {
  const missing = votersOf(nodes).filter((node) => node.name !== name && !node.raft);
  if (missing.length === 0) return 'there is no leader';
  return missing
    .map(({ name: member, state, damage }) => {
      if (damage !== undefined) return `${member} is damaged`;
      return `${member} ${state === 'running' ? 'is not responding' : `is ${state}`}`;
    })
    .join(', ');
}

/** The machines of a locksmith group share one reboot lock. */
export function getLockGroup(node: NodePlan): string {
  return locksmithSetting(node, 'GROUP') ?? '';
}

/**
 * Reads a locksmith setting from the node's cloud-config by its variable name, such as `GROUP` for
 * `coreos.locksmith.group`.
 */
export function locksmithSetting(node: NodePlan, name: string): string | undefined {
  return locksmithSettings(node).find(({ variable }) => variable === `LOCKSMITHD_${name}`)?.value;
}
