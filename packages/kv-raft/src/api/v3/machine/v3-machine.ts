// The v3 state machine, which applies commands from the log to the MVCC store. Commands are
// validated before they are proposed. If a logged command still cannot be decoded, every member
// treats it as a no-op.
import {
  WireError,
  compactionRequest,
  deleteRangeRequest,
  leaseGrantRequest,
  leaseRevokeRequest,
  putRequest,
  rpcs,
  txnRequest,
  decodeAuthData,
  encodeAuthData,
} from '@corral/v3-protocol';
import type { Clock } from '@corral/kit';
import { PermissionChecker, AuthStore, MvccStore, errorResult } from '@corral/mvcc';
import type { AuthData, AuthError, LeaseGrantRequest, Result } from '@corral/mvcc';
import type { Entry } from '@corral/raft';
import type { SnapshotInProgress } from '@corral/v2-store';
import { LongCommand } from '../../../member/state/machine.js';
import type { StateMachine } from '../../../member/state/machine.js';
import { decodeV3Command, isValidRequest } from '../../../disk/request-codec.js';
import type { V3Command } from '../../../disk/request-codec.js';
import { Alarms } from './alarms.js';
import { decodeAuthChange, applyLogin } from './auth-changes.js';
import { SimpleTokenStore } from './tokens.js';
import { isValidCommand } from './command-check.js';
import { commandType, decodeInt64List, unwrapSender } from './commands.js';
import { LeaseExpiryTracker } from './lease-times.js';
import { Scheduler } from './scheduler.js';

export type V3MachineOptions = {
  /** Used for member-local times, such as lease and token expiry. */
  readonly clock: Clock;
  /** The token TTL (`--auth-token-ttl`). */
  readonly tokenSeconds?: number | undefined;
  /** Runs a function after pending I/O has been processed. */
  readonly defer: (run: () => void) => void;
};

export class V3Machine implements StateMachine {
  readonly tag = 'v3';
  readonly store = new MvccStore();
  readonly alarms = new Alarms();
  readonly auth = new AuthStore();
  readonly access = new PermissionChecker(this.auth, (id) => this.store.lease(id));
  readonly tokens: SimpleTokenStore;
  readonly leaseTimes: LeaseExpiryTracker;
  /** Interleaves long reads of the store with other work. */
  readonly scheduler: Scheduler;
  /** Called after each command is applied, with its result and start time. */
  onApplied: ((command: V3Command, result: MachineResult, startedAt: number) => void) | undefined;
  readonly #clock: Clock;
  readonly #defer: V3MachineOptions['defer'];
  #lastAppliedIndex = 0;
  #peakBytes = 0;
  #isCompactionScheduled = false;
  #compactionWaiters: (() => void)[] = [];

  constructor({ clock, tokenSeconds, defer }: V3MachineOptions) {
    this.#clock = clock;
    this.leaseTimes = new LeaseExpiryTracker(clock);
    this.tokens = new SimpleTokenStore(clock, tokenSeconds);
    this.#defer = defer;
    // Compaction pauses while reads are in progress, so resume it whenever one finishes.
    this.scheduler = new Scheduler(defer, () => this.#continueCompaction());
  }

  /**
   * The store's peak size since the last defragmentation. It mimics an etcd database, which never
   * shrinks by itself.
   */
  get heldBytes(): number {
    this.#peakBytes = Math.max(this.#peakBytes, this.store.bytes);
    return this.#peakBytes;
  }

  /** Releases the space that compactions have freed, by resetting `heldBytes`. */
  defragment(): void {
    this.#peakBytes = 0;
  }

  /** The log index of the last applied v3 command. */
  get seen(): number {
    return this.#lastAppliedIndex;
  }

  accepts(data: Uint8Array): boolean {
    return isValidRequest(data) && isValidCommand(decodeV3Command(data));
  }

  apply(entry: Entry): MachineResult | LongCommand {
    const startedAt = this.#clock.now();
    try {
      const command = unwrapSender(decodeV3Command(entry.data));
      const result = this.#execute(command, entry);
      if (!('next' in result)) return this.#reportApplied(command, result, startedAt);
      const firstStep = result.next();
      if (firstStep.done === true) return this.#reportApplied(command, firstStep.value, startedAt);
      return new LongCommand(this.#finishSteps(command, result, startedAt));
    } catch (error) {
      // Treat an undecodable command as a no-op. This is safe, because decoding happens before any
      // state changes.
      if (error instanceof WireError) return noOpResult;
      throw error;
    }
  }

  /** Resolves when all compacted revisions have been physically removed. */
  freed(): Promise<void> {
    if (!this.store.isCompacting) return Promise.resolve();
    return new Promise((resolve) => this.#compactionWaiters.push(resolve));
  }

  /** Starts a snapshot. Its chunks hold the alarms, then the users and roles, then the store. */
  beginSnapshot(): SnapshotInProgress {
    const source = this.store.beginSnapshot();
    const leadingChunks = [this.alarms.encode(), ...encodeAuthChunks(this.auth)];
    return {
      next: (maxBytes) => {
        const chunk = leadingChunks.shift() ?? source.next(maxBytes);
        if (chunk === undefined) this.#continueCompaction();
        return chunk;
      },
      cancel: () => {
        source.cancel();
        this.#continueCompaction();
      },
    };
  }

  restore(chunks: Iterable<Uint8Array> | undefined): void {
    const steps = this.restoreInParts(chunks);
    while (steps.next().done !== true) continue;
  }

  *restoreInParts(chunks: Iterable<Uint8Array> | undefined): Generator<undefined, void> {
    const source = (chunks ?? emptySnapshot())[Symbol.iterator]();
    const alarmsChunk = source.next();
    const { auth, rest } = readAuthChunk(source);
    const replaceStore = yield* this.store.restoreInParts(rest);
    this.alarms.restore(alarmsChunk.done === true ? undefined : alarmsChunk.value);
    this.auth.restore(auth);
    this.tokens.clear();
    replaceStore();
    this.defragment();
    this.leaseTimes.restore(this.store.leases());
    this.#continueCompaction();
  }

  #execute(
    { requester, isAnonymous, type, bytes }: ReturnType<typeof unwrapSender>,
    { index, term }: Entry,
  ): MachineResult | ApplySteps {
    const { store, access } = this;
    // Compaction and alarm commands from a client always have a sender, who must be root. Those
    // without a sender were proposed by a member itself, and need no check.
    const checkRoot = () => (isAnonymous ? undefined : this.auth.refusalOfRoot(requester));
    this.#lastAppliedIndex = index;
    switch (type) {
      case commandType.put: {
        const put = putRequest.decode(bytes);
        return runIfAllowed(access.refusalOfPut(requester, put), () => store.put(put));
      }
      case commandType.deleteRange: {
        const deletion = deleteRangeRequest.decode(bytes);
        return runIfAllowed(access.refusalOfDelete(requester, deletion), () =>
          store.deleteRangeInParts(deletion),
        );
      }
      case commandType.txn: {
        const txn = txnRequest.decode(bytes);
        return runIfAllowed(
          access.refusalOfTxn(requester, txn),
          () => store.shortTxn(txn) ?? store.txnInParts(txn),
        );
      }
      case commandType.compact: {
        const { revision } = compactionRequest.decode(bytes);
        return runIfAllowed(checkRoot(), () => this.#compact(revision));
      }
      case commandType.leaseGrant:
        return this.#grant(leaseGrantRequest.decode(bytes), index);
      case commandType.leaseRevoke: {
        const { id } = leaseRevokeRequest.decode(bytes);
        return runIfAllowed(access.refusalOfLease(requester, 'write', id), () =>
          this.#revoke([id]),
        );
      }
      case commandType.leaseRenew:
        return { ok: true, response: decodeInt64List(bytes).map((id) => this.#renew(id, index)) };
      case commandType.leaseExpire: {
        const [proposalTerm, leaderAppliedIndex = 0n, ...ids] = decodeInt64List(bytes);
        // Ignore an expiry from a deposed leader, which may have missed later renewals.
        if (proposalTerm !== BigInt(term)) return noOpResult;
        // Do not revoke a lease that was renewed after `leaderAppliedIndex`. The leader did not
        // know of that renewal when it proposed the expiry.
        return this.#revoke(
          ids.filter((id) => (store.lease(id)?.renewedAt ?? 0) <= leaderAppliedIndex),
        );
      }
      case commandType.alarm: {
        const change = rpcs.alarm.request.decode(bytes);
        const apply = () => ({ ok: true, response: this.alarms.apply(change) }) as const;
        return runIfAllowed(checkRoot(), apply);
      }
      case commandType.authenticate: {
        const login = applyLogin(this, bytes, index);
        return 'error' in login ? errorResult(login.error) : { ok: true, response: login };
      }
      default: {
        const change = decodeAuthChange(type, bytes);
        if (change !== undefined) {
          return runIfAllowed(this.auth.refusalOfRoot(requester) ?? change(this), () =>
            this.#headerResult(),
          );
        }
        throw new Error(`entry ${index} contains a v3 command that this version does not support`);
      }
    }
  }

  *#finishSteps(command: V3Command, steps: ApplySteps, startedAt: number): ApplySteps {
    const result = yield* steps;
    // Resume compaction, which was paused while this command ran.
    this.#continueCompaction();
    return this.#reportApplied(command, result, startedAt);
  }

  #reportApplied(command: V3Command, result: MachineResult, startedAt: number): MachineResult {
    this.onApplied?.(command, result, startedAt);
    return result;
  }

  #headerResult(): MachineResult {
    return { ok: true, response: { header: { revision: this.store.revision } } };
  }

  #compact(revision: number): Result<unknown> {
    this.#peakBytes = this.heldBytes;
    const result = this.store.compact(revision);
    this.#continueCompaction();
    return result;
  }

  #grant({ id, ttl }: LeaseGrantRequest, index: number): Result<unknown> {
    const result = this.store.grant(id, ttl);
    if (result.ok) this.#renew(id, index);
    return result;
  }

  #revoke(ids: readonly bigint[]): ApplySteps {
    for (const id of ids) this.leaseTimes.ended(id);
    return this.store.revokeInParts(ids);
  }

  /** Renews a lease and returns its TTL in seconds, or 0 if it does not exist. */
  #renew(id: bigint, index: number): number {
    const lease = this.store.lease(id);
    if (lease === undefined) return 0;
    this.leaseTimes.granted(id, lease.grantedTtl);
    this.store.renew(id, index);
    return lease.grantedTtl;
  }

  /** Physically removes compacted revisions, one step per event-loop iteration. */
  #continueCompaction(): void {
    if (this.#isCompactionScheduled) return;
    this.#isCompactionScheduled = true;
    this.#defer(() => {
      this.#isCompactionScheduled = false;
      if (this.store.continueCompaction()) this.#continueCompaction();
      if (!this.store.isCompacting)
        for (const resolve of this.#compactionWaiters.splice(0)) resolve();
    });
  }
}

type MachineResult = Result<unknown> | Result<unknown, AuthError>;
type ApplySteps = Generator<undefined, MachineResult>;

const noOpResult: MachineResult = { ok: true, response: undefined };

function runIfAllowed<Outcome extends MachineResult | ApplySteps>(
  error: AuthError | undefined,
  run: () => Outcome,
): MachineResult | Outcome {
  return error === undefined ? run() : errorResult(error);
}

function* emptySnapshot(): Generator<Uint8Array> {
  yield new Alarms().encode();
  const source = new MvccStore().beginSnapshot();
  for (let chunk = source.next(1024); chunk !== undefined; chunk = source.next(1024)) yield chunk;
}

/** The first byte of the auth chunk. No store chunk starts with this byte. */
const authChunkTag = 2;

/** Returns the snapshot chunk with users and roles, or none if auth has never been used. */
function encodeAuthChunks(auth: AuthStore): readonly Uint8Array[] {
  if (!auth.isUsed) return [];
  return [Buffer.concat([Buffer.from([authChunkTag]), encodeAuthData(auth.data())])];
}

/** Decodes the auth chunk if it comes next, and returns the remaining chunks. */
function readAuthChunk(chunks: Iterator<Uint8Array>): {
  readonly auth: AuthData | undefined;
  readonly rest: Iterable<Uint8Array>;
} {
  const first = chunks.next();
  const rest = { [Symbol.iterator]: () => chunks };
  if (first.done === true) return { auth: undefined, rest };
  if (first.value[0] === authChunkTag)
    return { auth: decodeAuthData(first.value.subarray(1)), rest };
  const allChunks = (function* () {
    yield first.value;
    yield* rest;
  })();
  return { auth: undefined, rest: allChunks };
}
