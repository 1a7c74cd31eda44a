// The default check's tests of TTLs and leases, which span the whole run and are evaluated at its end.
import { EtcdClient } from '@corral/etcd-client';
import { toLimit } from '../report/facts.js';
import type { Gap } from '../report/facts.js';
import { checkExpiringKeys, writeExpiringKeys } from './key-expiry.js';
import { compareMemberState, writeLongLivedState } from './member-state.js';
import type { MemberStateOptions } from './member-state.js';
import type { SequenceCluster } from './sequences/sequence.js';

type FinalCheckOptions = MemberStateOptions & {
  /** Whether the check may leave long leases behind, and is the cluster's only client. */
  readonly isDisposable?: boolean;
  readonly onViolation: (reason: string) => void;
};

export class FinalChecks {
  readonly gaps: Gap[] = [];
  readonly #options: FinalCheckOptions;
  #v2: EtcdClient | undefined;

  constructor(options: FinalCheckOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    const { members, apis, directory, isDisposable } = this.#options;
    const endpoints = members.map(({ url }) => url);
    if (apis.includes('v2')) {
      this.#v2 = new EtcdClient({ endpoints });
      await writeExpiringKeys(this.#v2, directory);
    }
    if (isDisposable === true) await writeLongLivedState(this.#options);
  }

  /** `isConverged` is false if the cluster has not recovered. The members cannot be compared then. */
  async finish(
    cluster: Pick<SequenceCluster, 'status'>,
    withinMs: number,
    signal: AbortSignal,
    isConverged: boolean,
  ): Promise<void> {
    const { directory, isDisposable, onViolation } = this.#options;
    const violation = this.#v2 && (await checkExpiringKeys(this.#v2, directory, signal));
    if (violation !== undefined) onViolation(violation);
    if (isDisposable !== true || !isConverged) return;
    const result = await compareMemberState(this.#options, cluster, withinMs, signal);
    if (result.kind === 'violation') onViolation(result.reason);
    if (result.kind === 'not-covered')
      this.gaps.push(toLimit("the members' leases and expiration times", result.reason));
  }

  [Symbol.dispose](): void {
    this.#v2?.close();
  }
}
