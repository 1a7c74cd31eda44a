// The member as v3 calls use it: its state machine, proposals, read barriers and response headers.
import type { FailureName, ResponseHeader } from '@corral/v3-protocol';
import type { Clock } from '@corral/kit';
import type { Result } from '@corral/mvcc';
import type { Backend, ProposalOutcome } from '../../../member/common/backend.js';
import type { V3Command } from '../../../disk/request-codec.js';
import { CallerAuthenticator } from './callers.js';
import type { Caller } from './callers.js';
import type { JwtProvider } from './jwt.js';
import { wrapWithSender } from '../machine/commands.js';
import { V3Counters } from './counters.js';
import { StoreDurations } from './store-durations.js';
import { defaultV3Limits } from '../../../config/limits.js';
import type { V3Limits } from '../../../config/limits.js';
import { raftError, etcdError } from './errors.js';
import type { V3Machine } from '../machine/v3-machine.js';

/** The size of an empty etcd database. Clients expect a nonzero size. */
const emptyDatabaseBytes = 20_480;
const retryIntervalMs = 50;
/**
 * How long to retry a proposal while some members have not yet announced v3 support. This is about
 * as long as a request waits for a leader.
 */
const capabilityTimeoutMs = 5_000;

type StoreResponse = { readonly header: { readonly revision: number } | undefined };
type WithHeader<Response> = Omit<Response, 'header'> & { readonly header: ResponseHeader };
/** A response, which is wrapped in a promise only if it is not available at once. */
export type CallResult<Response> = WithHeader<Response> | Promise<WithHeader<Response>>;

export class V3Member {
  readonly machine: V3Machine;
  readonly backend: Backend;
  readonly id: bigint;
  readonly limits: V3Limits;
  readonly authenticator: CallerAuthenticator;
  readonly counters = new V3Counters();
  readonly durations: StoreDurations;
  readonly #clusterId: bigint;
  readonly #clock: Clock;

  constructor(
    backend: Backend,
    machine: V3Machine,
    clock: Clock,
    limits: Partial<V3Limits> = {},
    jwtProvider?: JwtProvider,
  ) {
    this.limits = { ...defaultV3Limits, ...limits };
    this.#clock = clock;
    this.durations = new StoreDurations(clock, this.limits.slowMs);
    this.backend = backend;
    this.machine = machine;
    this.id = parseHexId(backend.memberId);
    this.#clusterId = parseHexId(backend.clusterId);
    machine.onApplied = (command, result, startedAt) => {
      this.counters.recordApplied(command, result);
      this.durations.recordApply(command.type, result, startedAt);
    };
    const logProgress = {
      appliedIndex: () => backend.raft.appliedIndex,
      readBarrier: () => this.readBarrier(),
    };
    this.authenticator = new CallerAuthenticator(
      machine.auth,
      machine.tokens,
      logProgress,
      jwtProvider,
    );
  }

  /**
   * The reported database size. As in etcd, it includes the space freed by compaction until the
   * next defragmentation.
   */
  get databaseBytes(): number {
    return emptyDatabaseBytes + this.machine.heldBytes;
  }

  get databaseBytesInUse(): number {
    return emptyDatabaseBytes + this.machine.store.bytes;
  }

  /** Proposes a client's command, and resolves to its response once this member has applied it. */
  async write<Response extends StoreResponse>(
    type: number,
    bytes: Uint8Array,
    caller: Caller,
  ): Promise<WithHeader<Response>> {
    if (bytes.length > this.limits.requestBytes) throw etcdError('requestTooLarge');
    const command = { type, bytes };
    const { enabled } = this.machine.auth;
    const proposal = enabled
      ? wrapWithSender(this.authenticator.authenticate(caller), command)
      : command;
    return this.toResponse((await this.#replicate(proposal)) as Result<Response, FailureName>);
  }

  /**
   * Proposes a command that requires root. The command always names its sender, even if auth seems
   * disabled, because this member may not know yet that auth has been enabled.
   */
  async proposeAsRoot<Response>(
    type: number,
    bytes: Uint8Array,
    caller: Caller,
  ): Promise<Response> {
    if (bytes.length > this.limits.requestBytes) throw etcdError('requestTooLarge');
    const command = wrapWithSender(this.authenticator.authenticate(caller), { type, bytes });
    return this.propose(command.type, command.bytes);
  }

  /** Proposes a command on behalf of the member itself. */
  async propose<Response>(type: number, bytes: Uint8Array): Promise<Response> {
    const result = (await this.#replicate({ type, bytes })) as Result<Response, FailureName>;
    if (!result.ok) throw etcdError(result.error);
    return result.response;
  }

  /** A read barrier. Resolves once the store reflects every write that was acknowledged before the call. */
  async readBarrier(): Promise<void> {
    const outcome = await this.backend.readBarrierV3();
    if (!outcome.ok) throw raftError(outcome.failure);
  }

  /** Adds this member's header to a store result, or throws its error. */
  toResponse<Response extends StoreResponse>(
    result: Result<Response, FailureName>,
  ): WithHeader<Response> {
    if (!result.ok) throw etcdError(result.error);
    const { response } = result;
    return { ...response, header: this.header(response.header?.revision ?? 0) };
  }

  header(revision: number): ResponseHeader {
    const { term } = this.backend.raft;
    return { clusterId: this.#clusterId, memberId: this.id, revision, raftTerm: term };
  }

  yieldToEventLoop(): Promise<void> {
    return this.#clock.sleep(0);
  }

  async #replicate({ type, bytes }: V3Command): Promise<unknown> {
    // Copy the bytes, because a retry happens after the caller has reused its buffer.
    const bytesCopy = Buffer.from(bytes);
    let outcome = await this.backend.writeV3({ type, bytes: bytesCopy });
    // Retry for a while if some member is not known to support v3, because the members of a starting cluster
    // may not have published their capabilities yet.
    for (
      let waitedMs = 0;
      isNotCapable(outcome) && waitedMs < capabilityTimeoutMs;
      waitedMs += retryIntervalMs
    ) {
      await this.#clock.sleep(retryIntervalMs);
      outcome = await this.backend.writeV3({ type, bytes: bytesCopy });
    }
    if (!outcome.ok) throw raftError(outcome.failure, outcome.message);
    return outcome.answer;
  }
}

function isNotCapable(outcome: ProposalOutcome): boolean {
  return !outcome.ok && outcome.failure === 'E_V3_MEMBERS';
}

/** Converts an ID from hex, which the rest of the member uses, to v3's numeric form. */
export function parseHexId(hex: string): bigint {
  return BigInt(`0x${hex}`);
}
