// Finds the nodes whose etcd cannot start, and builds the warnings and errors that name them.
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { NodeHandle, NodeInfo } from '../../model/runtime/runtime.js';
import { canFormQuorum, explainDamage, restoreQuorumRemedy } from '../../model/status/damage.js';
import { findExitCause } from '../../model/status/exit-cause.js';
import type { MemberView } from '../../model/status/member-poller.js';
import { explainMissing, nameFlag, recoveryRemedies } from '../../model/status/missing-nodes.js';
import { isCentral, votersOf } from '../../model/status/status.js';
import type { ClusterStatus, NodeDamage } from '../../model/status/status.js';
import { toUnitStatus } from '../../model/status/unit-status.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { storeVariables } from '../../model/store-settings/store-settings.js';
import { nodeUrls } from '../../model/store-settings/store-urls.js';
import { currentDataDirs } from '../../model/store-settings/observed-store.js';

/**
 * How many log lines are searched for the cause of an exit. A real etcd may print a long stack trace after
 * its error.
 */
const logLineCount = 200;
/**
 * How long the cause that was found in a log is cached. Reading the log of a container takes an exec, and the
 * status is polled often.
 */
const logCacheMs = 2_000;
/**
 * How long a starting etcd still counts as damaged after its last failure. A damaged etcd is restarted every
 * 10 s, and such an attempt is not a recovery.
 */
const restartCycleMs = 15_000;

export class DamageTracker {
  readonly #clock: Clock;
  /** The known damage of each node, by node name. `at` is when the damage was last confirmed. */
  readonly #records = new Map<string, { readonly damage: NodeDamage; readonly at: number }>();
  /**
   * For each member whose settings were changed on its node, the data directory that it used when it last
   * responded. The key is the node's name.
   */
  readonly #lastWorkingDataDirs = new Map<string, string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  has(node: string): boolean {
    return this.#records.has(node);
  }

  /** Discards the recorded damage. Call this when a node is started again, or deleted. */
  forget(node: string): void {
    this.#records.delete(node);
  }

  async recordFailedStart(handle: NodeHandle, error: unknown): Promise<void> {
    // Record only failures of the node itself. Other errors are about the host, or about a start that was canceled.
    if (!isStartFailure(error)) return;
    const { state, units } = await handle.inspect({ units: true });
    const loggedDamage = state === 'running' ? await this.#readExitCause(handle) : undefined;
    const unit = units.map(toUnitStatus).find(({ name }) => name === storeUnit);
    const unitProblem = unit?.state === 'failed' ? unit.reason : undefined;
    this.#record(handle, loggedDamage ?? { kind: 'start', cause: unitProblem ?? error.message });
  }

  /**
   * Returns why the node's etcd cannot start, or undefined if no damage is known. A node that is down keeps
   * the damage that was last found.
   */
  async find(
    handle: NodeHandle,
    info: NodeInfo,
    view: MemberView,
  ): Promise<NodeDamage | undefined> {
    const { name } = handle.plan;
    if (info.isGone === true)
      return withReplacementInfo({ kind: 'data', cause: 'its container no longer exists' }, handle);
    const lastRecord = this.#records.get(name);
    if (info.state !== 'running') return lastRecord?.damage;
    if (view.raft !== null || view.slowToAnswer === true) {
      // Remember the data directory only if the node's settings differ from its plan. Finding the planned
      // directory takes a scan of the cloud-config, which is too slow for each poll.
      if (handle.plan.observedSettings === undefined) this.#lastWorkingDataDirs.delete(name);
      else this.#lastWorkingDataDirs.set(name, currentDataDirs(handle.plan).dataDir);
      this.forget(name);
      return undefined;
    }
    const needsUnits =
      info.units.length === 0 && (lastRecord !== undefined || isCentral(handle.plan));
    const { units } = needsUnits ? await handle.inspect({ units: true }) : info;
    const unit = units.find((candidate) => candidate.name === storeUnit);
    if (unit === undefined) return lastRecord?.damage;
    const ageMs = this.#clock.now() - (lastRecord?.at ?? -Infinity);
    const { state, reason = '' } = toUnitStatus(unit);
    if (state !== 'failed') {
      const hasRecovered =
        state === 'active' || (unit.state === 'activating' && ageMs > restartCycleMs);
      if (hasRecovered) this.forget(name);
      return this.#records.get(name)?.damage;
    }
    if (ageMs < logCacheMs) return lastRecord?.damage;
    const loggedDamage = await this.#readExitCause(handle);
    // Record no new damage if etcd was merely killed by a signal, because it restarts by itself.
    if (loggedDamage === undefined && /SIG[A-Z]|signal/.test(reason)) return lastRecord?.damage;
    // Fall back to the known damage, because the log shows no cause while etcd is starting again.
    return this.#record(
      handle,
      loggedDamage ?? lastRecord?.damage ?? { kind: 'start', cause: reason },
    );
  }

  async #readExitCause(handle: NodeHandle): Promise<NodeDamage | undefined> {
    const { plan } = handle;
    const dataDir =
      this.#lastWorkingDataDirs.get(plan.name) ?? storeVariables(plan)?.get('ETCD_DATA_DIR');
    const damage = findExitCause(await handle.lastLogLines(logLineCount).catch(() => []), dataDir);
    // On a worker, report any cause as a failed start. It has no data to lose, even if it is trying to join
    // as a member.
    return damage === undefined || isCentral(plan) ? damage : { ...damage, kind: 'start' };
  }

  #record(handle: NodeHandle, cause: NodeDamage): NodeDamage {
    const damage = withReplacementInfo(cause, handle);
    this.#records.set(handle.plan.name, { damage, at: this.#clock.now() });
    return damage;
  }
}

/**
 * Whether `error` says that one node failed to start for a reason of its own. The other nodes can then
 * continue without it.
 */
export function isStartFailure(error: unknown): error is ClusterError {
  return error instanceof ClusterError && error.code === 'E_FAILED' && 'node' in error.details;
}

/** Whether the nodes of an existing cluster stay up after a boot has failed with `error`, so that they can be repaired. */
export function needsRepair(error: unknown): error is ClusterError {
  return error instanceof ClusterError && ['E_NO_QUORUM', 'E_TIMEOUT'].includes(error.code);
}

/** Throws ClusterError E_NO_QUORUM if no leader can be elected before a member has been repaired. */
export function requirePossibleQuorum(status: ClusterStatus): void {
  if (canFormQuorum(status)) return;
  const isUndamaged = (name: string): boolean =>
    status.nodes.some((node) => node.name === name && node.damage === undefined);
  const { missing } = explainMissing({ status, faults: [], wallTime: 0 });
  const lost = missing.filter(({ node }) => !isUndamaged(node));
  const lines = lost.map(({ node, why }) => `\n  ${node} ${why}`).join('');
  const message = `"${status.name}" cannot reach a quorum. Its nodes stay up, so that you can repair them:${lines}`;
  // List the remedies that replace a member last, because they only work once the other members have been repaired.
  const isReplacement = (remedy: string): number => Number(remedy.startsWith('corral node rm'));
  const remedies = recoveryRemedies(lost, status.name).toSorted(
    (a, b) => isReplacement(a) - isReplacement(b),
  );
  // If no voter is damaged, a member that was added but never started prevents the quorum. Removing that
  // member would itself need a quorum, so also explain how to restore one.
  const hasDamagedVoter = votersOf(status.nodes).some(({ damage }) => damage !== undefined);
  throw new ClusterError('E_NO_QUORUM', message, {
    details: { missing: lost },
    remedies: hasDamagedVoter
      ? remedies
      : [...remedies, restoreQuorumRemedy(status, nameFlag(status.name))],
  });
}

/**
 * Returns the error of a failed start with a new first remedy, which takes the state of the whole cluster
 * into account.
 */
export function withRepairRemedy(error: ClusterError, status: ClusterStatus): ClusterError {
  const node = status.nodes.find(({ name }) => name === error.details['node']);
  const damage = node && explainDamage(node, status, nameFlag(status.name));
  if (damage === undefined) return error;
  const others = error.remedies.filter((remedy) => !remedy.startsWith('corral node '));
  return error.withRemedies([damage.remedy, ...others]);
}

/** Adds the facts that are needed to suggest a replacement for the node, such as the path of its cloud-config. */
function withReplacementInfo(damage: NodeDamage, { plan, peerUrls }: NodeHandle): NodeDamage {
  const { ownCloudConfig, cloudConfig, observedRole } = plan;
  // Do not suggest the cloud-config of a worker that was promoted to a member, because it describes a proxy.
  const path = ownCloudConfig && observedRole === undefined ? cloudConfig.path : undefined;
  const usesTls = (urls: readonly string[]): boolean =>
    urls.some((url) => url.startsWith('https:'));
  return {
    ...damage,
    ...(path !== undefined && { cloudConfig: path }),
    ...(path !== undefined && ownCloudConfig?.hasUnknownKeys === true && { hasUnknownKeys: true }),
    ...(usesTls(peerUrls) && !usesTls(nodeUrls(plan).peer) && { hasManualTls: true }),
  };
}
