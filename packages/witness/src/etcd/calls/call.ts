// Observes the messages of one v3 API call, whether it arrives over gRPC or through the JSON gateway.
import type { RpcName } from '@corral/etcd3';
import { needOf } from '../names/needs.js';
import { changesOf, keysAskedFor } from '../names/v3-keys.js';
import { answerOf, refusalOf } from '../names/v3-answers.js';
import type { ResponseOf } from '../names/v3-answers.js';
import type { RequestOf } from '../names/v3-requests.js';
import { isRead, phraseOf } from '../names/v3-requests.js';
import type { Entry } from '../../run/entry.js';
import type { Verdict } from '../../run/run.js';
import type { Caller } from '../run/caller.js';
import type { EtcdRun } from '../run/run.js';
import { Renewals } from './renewals.js';
import { Watches } from './watches.js';

/** Receives each message just before it is forwarded. Returning a `FaultAction` injects a fault instead. */
export interface Call {
  request(message: object): Verdict | undefined;
  response(message: object): Verdict | undefined;
  /** Called when the call ends. `code` is the gRPC status code, or undefined if there was no response. */
  ended(code: number | undefined, message: string): void;
}

export function callOf(name: RpcName, run: EtcdRun, source: Caller): Call {
  if (name === 'watch') return new Watches(run, source);
  if (name === 'leaseKeepAlive') return new Renewals(run, source);
  return new SingleRequestObserver(name, run, source);
}

class SingleRequestObserver implements Call {
  readonly #name: RpcName;
  readonly #run: EtcdRun;
  readonly #source: Caller;
  #request: object = {};
  #entry: Entry | undefined;

  constructor(name: RpcName, run: EtcdRun, source: Caller) {
    this.#name = name;
    this.#run = run;
    this.#source = source;
  }

  request(message: object): Verdict | undefined {
    this.#request = message;
    if (this.#run.isIdle) return undefined;
    const sort = isRead(this.#name, message) ? 'read' : 'write';
    const label = phraseOf(this.#name, message);
    const keys = keysAskedFor(this.#name, message);
    const leaderRequirement = this.#source.wantsLeader ? 'hasleader' : needOf(this.#name, message);
    const [entry, action] = this.#run.pass({
      phrase: label,
      sort,
      asker: this.#source,
      keys,
      need: leaderRequirement,
    });
    this.#entry = entry;
    return action;
  }

  response(message: object): Verdict | undefined {
    const { leases } = this.#run;
    if (this.#name === 'leaseGrant') leases.granted((message as ResponseOf<'leaseGrant'>).id);
    if (this.#name === 'leaseRevoke') leases.gone((this.#request as RequestOf<'leaseRevoke'>).id);
    if (this.#run.isIdle) return undefined;
    const entry = this.#entry;
    if (entry !== undefined) entry.answer ??= answerOf(this.#name, this.#request, message);
    if (entry?.sort === 'read') this.#run.read(entry, this.#source);
    const action = this.#run.applied(entry, changesOf(this.#name, this.#request, message));
    if (entry !== undefined) this.#run.settled(entry);
    return action;
  }

  ended(code: number | undefined, message: string): void {
    const entry = this.#entry;
    if (entry === undefined) return;
    if (code === undefined) this.#run.givenUp(entry);
    else if (code !== 0) entry.answer ??= refusalOf(message);
    this.#run.settled(entry);
  }
}
