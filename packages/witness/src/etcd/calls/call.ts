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

export function callOf(name: RpcName, run: EtcdRun, asker: Caller): Call {
  if (name === 'watch') return new Watches(run, asker);
  if (name === 'leaseKeepAlive') return new Renewals(run, asker);
  return new OneRequest(name, run, asker);
}

class OneRequest implements Call {
  readonly #name: RpcName;
  readonly #run: EtcdRun;
  readonly #asker: Caller;
  #request: object = {};
  #entry: Entry | undefined;

  constructor(name: RpcName, run: EtcdRun, asker: Caller) {
    this.#name = name;
    this.#run = run;
    this.#asker = asker;
  }

  request(message: object): Verdict | undefined {
    this.#request = message;
    if (this.#run.isIdle) return undefined;
    const sort = isRead(this.#name, message) ? 'read' : 'write';
    const phrase = phraseOf(this.#name, message);
    const keys = keysAskedFor(this.#name, message);
    const need = this.#asker.wantsLeader ? 'hasleader' : needOf(this.#name, message);
    const [entry, verdict] = this.#run.pass({ phrase, sort, asker: this.#asker, keys, need });
    this.#entry = entry;
    return verdict;
  }

  response(message: object): Verdict | undefined {
    const { leases } = this.#run;
    if (this.#name === 'leaseGrant') leases.granted((message as ResponseOf<'leaseGrant'>).id);
    if (this.#name === 'leaseRevoke') leases.gone((this.#request as RequestOf<'leaseRevoke'>).id);
    if (this.#run.isIdle) return undefined;
    const entry = this.#entry;
    if (entry !== undefined) entry.answer ??= answerOf(this.#name, this.#request, message);
    if (entry?.sort === 'read') this.#run.read(entry, this.#asker);
    const verdict = this.#run.applied(entry, changesOf(this.#name, this.#request, message));
    if (entry !== undefined) this.#run.settled(entry);
    return verdict;
  }

  ended(code: number | undefined, message: string): void {
    const entry = this.#entry;
    if (entry === undefined) return;
    if (code === undefined) this.#run.givenUp(entry);
    else if (code !== 0) entry.answer ??= refusalOf(message);
    this.#run.settled(entry);
  }
}
