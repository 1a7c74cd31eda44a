// Observes the messages of one v3 API call, whether it arrives over gRPC or through the JSON gateway.
import type { ResponseHeader, RpcName } from '@corral/v3-protocol';
import { getLeaderRequirement } from '../requests/leader-requirement.js';
import { getChanges, getRequestKeys } from '../requests/v3-keys.js';
import { summarizeResponse, summarizeError } from '../requests/v3-responses.js';
import type { ResponseOf } from '../requests/v3-responses.js';
import type { RequestOf } from '../requests/v3-requests.js';
import { isRead, labelRequest } from '../requests/v3-requests.js';
import type { RequestEntry } from '../../injection/request-entry.js';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRequestSource } from '../injection/request-source.js';
import type { EtcdRun } from '../injection/etcd-run.js';
import { KeepAliveObserver } from './keep-alive-observer.js';
import { WatchObserver } from './watch-observer.js';

/**
 * Sees each message of a call just before the proxy forwards it. If a method returns a
 * `FaultAction`, the proxy injects that fault instead of forwarding.
 */
export interface CallObserver {
  onRequest(message: object): FaultAction | undefined;
  onResponse(message: object): FaultAction | undefined;
  /** Called when the call ends. `code` is the gRPC status code, or undefined if there was no response. */
  onEnd(code: number | undefined, message: string): void;
  /** Called when a fault or the member cuts the call short. If `onEnd` is called too, it comes later. */
  onInterrupt?(): void;
}

export function createCallObserver(
  name: RpcName,
  run: EtcdRun,
  source: EtcdRequestSource,
): CallObserver {
  if (name === 'watch') return new WatchObserver(run, source);
  if (name === 'leaseKeepAlive') return new KeepAliveObserver(run, source);
  return new SingleRequestObserver(name, run, source);
}

class SingleRequestObserver implements CallObserver {
  readonly #name: RpcName;
  readonly #run: EtcdRun;
  readonly #source: EtcdRequestSource;
  #request: object = {};
  #entry: RequestEntry | undefined;

  constructor(name: RpcName, run: EtcdRun, source: EtcdRequestSource) {
    this.#name = name;
    this.#run = run;
    this.#source = source;
  }

  onRequest(message: object): FaultAction | undefined {
    this.#request = message;
    if (this.#run.isIdle) return undefined;
    const sort = isRead(this.#name, message) ? 'read' : 'write';
    const label = labelRequest(this.#name, message);
    const keys = getRequestKeys(this.#name, message);
    const leaderRequirement = this.#source.requiresLeader
      ? 'hasleader'
      : getLeaderRequirement(this.#name, message);
    const [entry, action] = this.#run.intercept({
      label,
      sort,
      source: this.#source,
      keys,
      leaderRequirement,
    });
    this.#entry = entry;
    if (this.#name === 'leaseRevoke' || this.#name === 'leaseTimeToLive') {
      this.#run.details?.setLease(
        entry,
        (message as RequestOf<'leaseRevoke' | 'leaseTimeToLive'>).id,
      );
    }
    return action;
  }

  onResponse(message: object): FaultAction | undefined {
    const { leases } = this.#run;
    if (this.#name === 'leaseGrant') leases.onGranted((message as ResponseOf<'leaseGrant'>).id);
    if (this.#name === 'leaseRevoke')
      leases.onEnded((this.#request as RequestOf<'leaseRevoke'>).id);
    if (this.#run.isIdle) return undefined;
    const entry = this.#entry;
    if (entry !== undefined) this.#recordResponse(entry, message);
    if (entry?.sort === 'read') this.#run.onRead(entry, this.#source);
    const action = this.#run.onApplied(entry, getChanges(this.#name, this.#request, message));
    if (entry !== undefined) this.#run.onSettled(entry);
    return action;
  }

  onEnd(code: number | undefined, message: string): void {
    const entry = this.#entry;
    if (entry === undefined) return;
    if (code === undefined) this.#run.onAbandoned(entry);
    else if (code !== 0) entry.answer ??= summarizeError(message);
    if (code !== undefined) this.#run.details?.onResponse(entry);
    this.#run.onSettled(entry);
  }

  #recordResponse(entry: RequestEntry, message: object): void {
    const { details } = this.#run;
    entry.answer ??= summarizeResponse(this.#name, this.#request, message);
    details?.onResponse(entry, (message as { header?: ResponseHeader }).header?.revision);
    if (this.#name === 'leaseGrant') details?.onGranted(entry, message as ResponseOf<'leaseGrant'>);
  }
}
