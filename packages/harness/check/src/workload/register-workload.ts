// Runs Jepsen's register test against the user's own service: all clients read, write and
// compare-and-swap one key at a time. No value is written twice, so each read identifies its write.
import { checkHistory } from '@corral/history-checker';
import type { Outcome } from '@corral/history-checker';
import { randomPrng, seededPrng, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { IdSequence } from './id-sequence.js';
import { quickSearchOptions } from './options.js';
import { reject, requireSuccess, retryCall } from './service-calls.js';
import type { CallContext } from './service-calls.js';
import { resolveRegisterOptions } from './service-options.js';
import type { RegisterWorkloadOptions, ResolvedClientOptions } from './service-options.js';
import { ServiceWorkload, probe } from './service-workload.js';
import type { ServiceEnvironment, ServiceRequest, WorkloadProbe } from './service-workload.js';
import type { Verification } from './set-verifier.js';

/**
 * The clients move on to a new key after this many acknowledged writes. Each key is checked separately, so
 * this keeps each linearizability search small.
 */
const writesPerKey = 100;
const readAction = { kind: 'get', quorum: true } as const;

type Register = {
  readonly key: string;
  acknowledgedWrites: number;
  /** The value of the last acknowledged write, which the next compare-and-swap expects. */
  lastValue?: number;
};

export class RegisterWorkload extends ServiceWorkload {
  readonly #options: Omit<RegisterWorkloadOptions, 'nodes'> & ResolvedClientOptions;
  readonly #ids: IdSequence;
  readonly #prng: Prng;
  /** The keys that have had no final read yet. */
  readonly #unreadKeys = new Set<string>();
  #register: Register;

  constructor(options: RegisterWorkloadOptions, environment: ServiceEnvironment) {
    const resolved = resolveRegisterOptions(options);
    super(resolved, environment);
    this.#options = resolved;
    this.#ids = environment.ids;
    this.#prng = resolved.seed === undefined ? randomPrng() : seededPrng(resolved.seed);
    this.#register = this.#createRegister();
  }

  get [probe](): WorkloadProbe {
    const hasAnomaly = async ({ withinMs, signal }: Verification): Promise<boolean> => {
      await this.#readKeys(
        new Set(this.#unreadKeys),
        withinMs,
        signal,
        'a read',
        this.#options.nodes?.length ?? 1,
      );
      return checkHistory(this.settledHistory, quickSearchOptions).kind === 'violation';
    };
    return {
      ...this.#options,
      waitForCalls: () => this.waitForCalls(),
      hasAnomaly: this.#options.isReadRepeatable === true ? hasAnomaly : undefined,
    };
  }

  protected nextRequest(): ServiceRequest {
    if (this.#register.acknowledgedWrites >= writesPerKey) this.#register = this.#createRegister();
    const register = this.#register;
    const { key, lastValue } = register;
    const { write, compareAndSwap } = this.#options;
    const choice = this.#prng.next();
    if (choice < 0.5)
      return { key, action: readAction, send: (context) => this.#read(key, context) };
    const value = this.#ids.next();
    const acknowledge = (): Outcome => {
      register.acknowledgedWrites += 1;
      register.lastValue = value;
      return toSuccess(String(value));
    };
    if (choice < 0.8 || compareAndSwap === undefined || lastValue === undefined) {
      const send = async (context: CallContext): Promise<Outcome> => {
        requireSuccess(await write(key, value, context));
        return acknowledge();
      };
      return { key, action: { kind: 'set', value: String(value) }, send };
    }
    const send = async (context: CallContext): Promise<Outcome> => {
      const hasSwapped: unknown = await compareAndSwap(key, lastValue, value, context);
      if (typeof hasSwapped !== 'boolean')
        reject('a compare-and-swap must return true or false', hasSwapped);
      return hasSwapped ? acknowledge() : toRejection('compare-failed');
    };
    const previous = { value: String(lastValue) };
    return { key, action: { kind: 'compareAndSwap', value: String(value), previous }, send };
  }

  protected readFinalState(withinMs: number, signal: AbortSignal): Promise<void> {
    return this.#readKeys(this.#unreadKeys, withinMs, signal, 'the final read');
  }

  /** Reads each key, and removes it from `keys`. `withinMs` applies to each, because a longer run has more keys. */
  async #readKeys(
    keys: Set<string>,
    withinMs: number,
    signal: AbortSignal,
    what: string,
    attemptsMin?: number,
  ): Promise<void> {
    const { timeoutMs } = this.#options;
    let { nodes } = this.#options;
    for (const key of keys) {
      const attempt = async (context: CallContext) => {
        const request = { ...(nodes && { node: context.node }), invokedAt: systemClock.now() };
        return { ...request, outcome: await this.#read(key, context) };
      };
      const read = await retryCall(attempt, {
        what,
        nodes,
        timeoutMs,
        withinMs,
        attemptsMin,
        signal,
      });
      this.recordFinalRead({ ...read, key, action: readAction, returnedAt: systemClock.now() });
      keys.delete(key);
      // For the next key, try the node that has just responded first, so that a dead node costs only one
      // timeout.
      nodes = nodes?.toSorted((a, b) => Number(b === read.node) - Number(a === read.node));
    }
  }

  /**
   * Creates a register with a key that has never been used, because the checker assumes that each key starts
   * out absent.
   */
  #createRegister(): Register {
    const key = `k${this.#ids.next()}`;
    this.#unreadKeys.add(key);
    return { key, acknowledgedWrites: 0 };
  }

  async #read(key: string, context: CallContext): Promise<Outcome> {
    const value: unknown = await this.#options.read(key, context);
    if (value === null) return toRejection('not-found');
    // Report anything but an integer as a usage error. A user's `read` function that lacks a `return`, or
    // that returns an error message, must not cause a false violation.
    const isScalar =
      typeof value === 'number' || typeof value === 'string' || typeof value === 'bigint';
    const text = isScalar ? String(value).trim() : '';
    if (!/^\d+$/.test(text))
      reject('read must return the integer that was written, or null for a missing key', value);
    return toSuccess(text);
  }
}

function toSuccess(value: string): Outcome {
  return { kind: 'ok', node: { value, modifiedIndex: 0, createdIndex: 0 }, previous: undefined };
}

function toRejection(reason: 'not-found' | 'compare-failed'): Outcome {
  return { kind: 'refused', reason, index: undefined };
}
