// The member as the calls of the v3 API see it: its machine, the way into the log, and true headers.
import type { ResponseHeader } from '@corral/etcd3';
import type { Clock } from '@corral/kit';
import type { Result } from '@corral/mvcc';
import type { Backend, ProposalOutcome } from '../../../member/backend.js';
import type { V3Command } from '../../../disk/request-codec.js';
import { Callers } from './callers.js';
import type { Caller } from './callers.js';
import type { WebTokens } from './web-tokens.js';
import { asked } from '../machine/commands.js';
import { V3Counts } from './counts.js';
import { StoreTimes } from './store-times.js';
import { defaultV3Limits } from '../../../config/limits.js';
import type { V3Limits } from '../../../config/limits.js';
import { raftRefusal, refusal } from './refusals.js';
import type { Cause } from './refusals.js';
import type { V3Machine } from '../machine/v3-machine.js';

/** That of an empty database of etcd: clients expect more than nothing. */
const emptyDatabaseBytes = 20_480;
const retryMs = 50;
/** About as long as a request waits for a leader. */
const patienceMs = 5_000;

type Answered = { readonly header: { readonly revision: number } | undefined };
type WithHeader<Response> = Omit<Response, 'header'> & { readonly header: ResponseHeader };
/** A value that is there at once where it can be. */
export type Answer<Response> = WithHeader<Response> | Promise<WithHeader<Response>>;

export class V3Member {
  readonly machine: V3Machine;
  readonly backend: Backend;
  readonly id: bigint;
  readonly limits: V3Limits;
  readonly callers: Callers;
  readonly counts = new V3Counts();
  readonly times: StoreTimes;
  readonly #clusterId: bigint;
  readonly #clock: Clock;

  constructor(
    backend: Backend,
    machine: V3Machine,
    clock: Clock,
    limits: Partial<V3Limits> = {},
    webTokens?: WebTokens,
  ) {
    this.limits = { ...defaultV3Limits, ...limits };
    this.#clock = clock;
    this.times = new StoreTimes(clock, this.limits.slowMs);
    this.backend = backend;
    this.machine = machine;
    this.id = idOf(backend.memberId);
    this.#clusterId = idOf(backend.clusterId);
    machine.onApplied = (command, result, startedAt) => {
      this.counts.applied(command, result);
      this.times.applied(command.type, result, startedAt);
    };
    const log = {
      appliedIndex: () => backend.raft.appliedIndex,
      catchUp: () => this.catchUp(),
    };
    this.callers = new Callers(machine.auth, machine.tokens, log, webTokens);
  }

  /** As a database of etcd would be: it keeps the space that compactions free until it is defragmented. */
  get databaseBytes(): number {
    return emptyDatabaseBytes + this.machine.heldBytes;
  }

  get databaseBytesInUse(): number {
    return emptyDatabaseBytes + this.machine.store.bytes;
  }

  /** Proposes a command of a client and gives its answer, once it was applied here. */
  async write<Response extends Answered>(
    type: number,
    bytes: Uint8Array,
    caller: Caller,
  ): Promise<WithHeader<Response>> {
    if (bytes.length > this.limits.requestBytes) throw refusal('requestTooLarge');
    const command = { type, bytes };
    const { enabled } = this.machine.auth;
    const sent = enabled ? asked(this.callers.askerOf(caller), command) : command;
    return this.answer((await this.#replicate(sent)) as Result<Response, Cause>);
  }

  /** Proposes what only root may do. It names its sender even where this member knows no users yet. */
  async manage<Response>(type: number, bytes: Uint8Array, caller: Caller): Promise<Response> {
    if (bytes.length > this.limits.requestBytes) throw refusal('requestTooLarge');
    const command = asked(this.callers.askerOf(caller), { type, bytes });
    return this.propose(command.type, command.bytes);
  }

  /** Proposes a command of the member itself. */
  async propose<Response>(type: number, bytes: Uint8Array): Promise<Response> {
    const result = (await this.#replicate({ type, bytes })) as Result<Response, Cause>;
    if (!result.ok) throw refusal(result.error);
    return result.response;
  }

  /** Resolves when all that was acknowledged before the call is in the store. */
  async catchUp(): Promise<void> {
    const outcome = await this.backend.readBarrierV3();
    if (!outcome.ok) throw raftRefusal(outcome.failure);
  }

  /** The store's answer as this member gives it. */
  answer<Response extends Answered>(result: Result<Response, Cause>): WithHeader<Response> {
    if (!result.ok) throw refusal(result.error);
    const { response } = result;
    return { ...response, header: this.header(response.header?.revision ?? 0) };
  }

  header(revision: number): ResponseHeader {
    const { term } = this.backend.raft;
    return { clusterId: this.#clusterId, memberId: this.id, revision, raftTerm: term };
  }

  /** Lets others have their turn. */
  pause(): Promise<void> {
    return this.#clock.sleep(0);
  }

  async #replicate({ type, bytes }: V3Command): Promise<unknown> {
    // Bytes that are proposed again have to outlive the call that brought them.
    const kept = Buffer.from(bytes);
    let outcome = await this.backend.writeV3({ type, bytes: kept });
    // While a cluster starts, members have yet to tell what they understand.
    for (let waited = 0; isTooEarly(outcome) && waited < patienceMs; waited += retryMs) {
      await this.#clock.sleep(retryMs);
      outcome = await this.backend.writeV3({ type, bytes: kept });
    }
    if (!outcome.ok) throw raftRefusal(outcome.failure, outcome.message);
    return outcome.answer;
  }
}

function isTooEarly(outcome: ProposalOutcome): boolean {
  return !outcome.ok && outcome.failure === 'E_V3_MEMBERS';
}

/** Ids are hex elsewhere. */
export function idOf(hex: string): bigint {
  return BigInt(`0x${hex}`);
}
