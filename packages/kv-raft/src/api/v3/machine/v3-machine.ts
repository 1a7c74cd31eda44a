// The machine of the v3 API: takes its commands from the log to the store of keys. They were checked before
// they were proposed; what is unreadable all the same changes nothing, on all members alike.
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
} from '@corral/etcd3';
import type { Clock } from '@corral/kit';
import { Access, AuthStore, MvccStore, refused } from '@corral/mvcc';
import type { AuthData, AuthError, LeaseGrantRequest, Result } from '@corral/mvcc';
import type { Entry } from '@corral/raft';
import type { SnapshotInProgress } from '@corral/store';
import { LongCommand } from '../../../member/machine.js';
import type { Machine } from '../../../member/machine.js';
import { decodeV3Command, isRequest } from '../../../disk/request-codec.js';
import type { V3Command } from '../../../disk/request-codec.js';
import { Alarms } from './alarms.js';
import { authChangeOf, logIn } from './auth-changes.js';
import { Tokens } from './tokens.js';
import { isCommand } from './command-check.js';
import { commandType, decodeNumbers, readAsked } from './commands.js';
import { LeaseTimes } from './lease-times.js';
import { Scheduler } from './scheduler.js';

export type V3MachineOptions = {
  /** For what a member keeps by its own time. */
  readonly clock: Clock;
  /** `--auth-token-ttl` */
  readonly tokenSeconds?: number | undefined;
  /** Runs a function behind the input that is there. */
  readonly defer: (run: () => void) => void;
};

export class V3Machine implements Machine {
  readonly tag = 'v3';
  readonly store = new MvccStore();
  readonly alarms = new Alarms();
  readonly auth = new AuthStore();
  readonly access = new Access(this.auth, (id) => this.store.lease(id));
  readonly tokens: Tokens;
  readonly leaseTimes: LeaseTimes;
  /** For long readings of the store. */
  readonly scheduler: Scheduler;
  /** Hears of each command, what came of it, and when it began. */
  onApplied: ((command: V3Command, result: MachineResult, startedAt: number) => void) | undefined;
  readonly #clock: Clock;
  readonly #defer: V3MachineOptions['defer'];
  #seen = 0;
  #heldBytes = 0;
  #isFreeing = false;
  #onFreed: (() => void)[] = [];

  constructor({ clock, tokenSeconds, defer }: V3MachineOptions) {
    this.#clock = clock;
    this.leaseTimes = new LeaseTimes(clock);
    this.tokens = new Tokens(clock, tokenSeconds);
    this.#defer = defer;
    // Compaction waits for those who read.
    this.scheduler = new Scheduler(defer, () => this.#free());
  }

  /** The most that the store has held since it was defragmented: a database of etcd does not shrink by itself. */
  get heldBytes(): number {
    this.#heldBytes = Math.max(this.#heldBytes, this.store.bytes);
    return this.#heldBytes;
  }

  /** Gives back what compactions have freed. */
  defragment(): void {
    this.#heldBytes = 0;
  }

  /** The place in the log of the last command of the v3 API that was applied. */
  get seen(): number {
    return this.#seen;
  }

  accepts(data: Uint8Array): boolean {
    return isRequest(data) && isCommand(decodeV3Command(data));
  }

  apply(entry: Entry): MachineResult | LongCommand {
    const startedAt = this.#clock.now();
    try {
      const command = readAsked(decodeV3Command(entry.data));
      const result = this.#run(command, entry);
      if (!('next' in result)) return this.#applied(command, result, startedAt);
      const first = result.next();
      if (first.done === true) return this.#applied(command, first.value, startedAt);
      return new LongCommand(this.#finish(command, result, startedAt));
    } catch (error) {
      // Commands are read before they do anything.
      if (error instanceof WireError) return nothing;
      throw error;
    }
  }

  /** Resolves when nothing is left of what compactions have dropped. */
  freed(): Promise<void> {
    if (!this.store.isCompacting) return Promise.resolve();
    return new Promise((resolve) => this.#onFreed.push(resolve));
  }

  /** The first chunk has the alarms, the next ones users and roles, the others the store. */
  beginSnapshot(): SnapshotInProgress {
    const source = this.store.beginSnapshot();
    const before = [this.alarms.encode(), ...authChunks(this.auth)];
    return {
      next: (maxBytes) => {
        const chunk = before.shift() ?? source.next(maxBytes);
        if (chunk === undefined) this.#free();
        return chunk;
      },
      cancel: () => {
        source.cancel();
        this.#free();
      },
    };
  }

  restore(chunks: Iterable<Uint8Array> | undefined): void {
    const parts = this.restoreInParts(chunks);
    while (parts.next().done !== true) continue;
  }

  *restoreInParts(chunks: Iterable<Uint8Array> | undefined): Generator<undefined, void> {
    const source = (chunks ?? emptySnapshot())[Symbol.iterator]();
    const first = source.next();
    const { auth, rest } = readAuthChunk(source);
    const replaceStore = yield* this.store.restoreInParts(rest);
    this.alarms.restore(first.done === true ? undefined : first.value);
    this.auth.restore(auth);
    this.tokens.clear();
    replaceStore();
    this.defragment();
    this.leaseTimes.restore(this.store.leases());
    this.#free();
  }

  #run(
    { asker, isPlain, type, bytes }: ReturnType<typeof readAsked>,
    { index, term }: Entry,
  ): MachineResult | Parts {
    const { store, access } = this;
    // Members compact and raise alarms by themselves. Such a command from a client always has a sender.
    const refusalOfManager = () => (isPlain ? undefined : this.auth.refusalOfRoot(asker));
    this.#seen = index;
    switch (type) {
      case commandType.put: {
        const put = putRequest.decode(bytes);
        return unless(access.refusalOfPut(asker, put), () => store.put(put));
      }
      case commandType.deleteRange: {
        const deletion = deleteRangeRequest.decode(bytes);
        return unless(access.refusalOfDelete(asker, deletion), () =>
          store.deleteRangeInParts(deletion),
        );
      }
      case commandType.txn: {
        const txn = txnRequest.decode(bytes);
        return unless(
          access.refusalOfTxn(asker, txn),
          () => store.shortTxn(txn) ?? store.txnInParts(txn),
        );
      }
      case commandType.compact: {
        const { revision } = compactionRequest.decode(bytes);
        return unless(refusalOfManager(), () => this.#compact(revision));
      }
      case commandType.leaseGrant:
        return this.#grant(leaseGrantRequest.decode(bytes), index);
      case commandType.leaseRevoke: {
        const { id } = leaseRevokeRequest.decode(bytes);
        return unless(access.refusalOfLease(asker, 'write', id), () => this.#revoke([id]));
      }
      case commandType.leaseRenew:
        return { ok: true, response: decodeNumbers(bytes).map((id) => this.#renew(id, index)) };
      case commandType.leaseExpire: {
        const [decidedIn, seen = 0n, ...ids] = decodeNumbers(bytes);
        // A leader that does not lead any more knows nothing of later renewals.
        if (decidedIn !== BigInt(term)) return nothing;
        // A renewal that was on its way through the log counts.
        return this.#revoke(ids.filter((id) => (store.lease(id)?.renewedAt ?? 0) <= seen));
      }
      case commandType.alarm: {
        const change = rpcs.alarm.request.decode(bytes);
        const apply = () => ({ ok: true, response: this.alarms.apply(change) }) as const;
        return unless(refusalOfManager(), apply);
      }
      case commandType.authenticate: {
        const login = logIn(this, bytes, index);
        return 'error' in login ? refused(login.error) : { ok: true, response: login };
      }
      default: {
        const change = authChangeOf(type, bytes);
        if (change !== undefined) {
          return unless(this.auth.refusalOfRoot(asker) ?? change(this), () => this.#header());
        }
        throw new Error(`entry ${index} contains a v3 command that this version does not support`);
      }
    }
  }

  *#finish(command: V3Command, parts: Parts, startedAt: number): Parts {
    const result = yield* parts;
    // Compaction has waited for it.
    this.#free();
    return this.#applied(command, result, startedAt);
  }

  #applied(command: V3Command, result: MachineResult, startedAt: number): MachineResult {
    this.onApplied?.(command, result, startedAt);
    return result;
  }

  #header(): MachineResult {
    return { ok: true, response: { header: { revision: this.store.revision } } };
  }

  #compact(revision: number): Result<unknown> {
    this.#heldBytes = this.heldBytes;
    const result = this.store.compact(revision);
    this.#free();
    return result;
  }

  #grant({ id, ttl }: LeaseGrantRequest, index: number): Result<unknown> {
    const result = this.store.grant(id, ttl);
    if (result.ok) this.#renew(id, index);
    return result;
  }

  #revoke(ids: readonly bigint[]): Parts {
    for (const id of ids) this.leaseTimes.ended(id);
    return this.store.revokeInParts(ids);
  }

  /** Its time in seconds; 0: there is no such lease. */
  #renew(id: bigint, index: number): number {
    const lease = this.store.lease(id);
    if (lease === undefined) return 0;
    this.leaseTimes.granted(id, lease.grantedTtl);
    this.store.renew(id, index);
    return lease.grantedTtl;
  }

  /** Frees what compaction has dropped, part by part. */
  #free(): void {
    if (this.#isFreeing) return;
    this.#isFreeing = true;
    this.#defer(() => {
      this.#isFreeing = false;
      if (this.store.continueCompaction()) this.#free();
      if (!this.store.isCompacting) for (const tell of this.#onFreed.splice(0)) tell();
    });
  }
}

type MachineResult = Result<unknown> | Result<unknown, AuthError>;
type Parts = Generator<undefined, MachineResult>;

const nothing: MachineResult = { ok: true, response: undefined };

function unless<Ran extends MachineResult | Parts>(
  error: AuthError | undefined,
  run: () => Ran,
): MachineResult | Ran {
  return error === undefined ? run() : refused(error);
}

function* emptySnapshot(): Generator<Uint8Array> {
  yield new Alarms().encode();
  const source = new MvccStore().beginSnapshot();
  for (let chunk = source.next(1024); chunk !== undefined; chunk = source.next(1024)) yield chunk;
}

/** The first byte of the chunk of users and roles. The store's own chunks begin with another one. */
const authMark = 2;

/** Users and roles in a snapshot; the chunk is missing where nobody has ever made any. */
function authChunks(auth: AuthStore): readonly Uint8Array[] {
  if (!auth.isUsed) return [];
  return [Buffer.concat([Buffer.from([authMark]), encodeAuthData(auth.data())])];
}

/** Takes users and roles, if they come next, and gives the chunks behind them. */
function readAuthChunk(chunks: Iterator<Uint8Array>): {
  readonly auth: AuthData | undefined;
  readonly rest: Iterable<Uint8Array>;
} {
  const first = chunks.next();
  const rest = { [Symbol.iterator]: () => chunks };
  if (first.done === true) return { auth: undefined, rest };
  if (first.value[0] === authMark) return { auth: decodeAuthData(first.value.subarray(1)), rest };
  const all = (function* () {
    yield first.value;
    yield* rest;
  })();
  return { auth: undefined, rest: all };
}
