// Runs Jepsen's set test against the user's own service: clients add unique IDs, and a final read
// returns the IDs that the service kept.
import type { History } from '@corral/history-checker';
import { checkSet } from '@corral/history-checker';
import { ClusterError } from '@corral/kit';
import { readFinalSet, readSetOnce } from './final-set.js';
import type { IdSequence } from './id-sequence.js';
import { parseIds, requireSuccess } from './service-calls.js';
import type { RetryOptions } from './service-calls.js';
import { resolveSetOptions } from './service-options.js';
import type { ResolvedClientOptions, SetWorkloadOptions } from './service-options.js';
import { ServiceWorkload, probe } from './service-workload.js';
import type { ServiceEnvironment, ServiceRequest, WorkloadProbe } from './service-workload.js';
import { SetReader } from './set-reader.js';
import { SetVerifier } from './set-verifier.js';

const acknowledgedOutcome = { kind: 'ok', node: undefined, previous: undefined } as const;

export class SetWorkload extends ServiceWorkload {
  readonly #options: Omit<SetWorkloadOptions, 'nodes'> & ResolvedClientOptions;
  readonly #ids: IdSequence;
  readonly #verifier: SetVerifier;
  /** It outlives a failed `stop`, whose reads may have drained IDs. */
  #reader: SetReader | undefined;
  #finalState: History['set'];

  constructor(options: SetWorkloadOptions, environment: ServiceEnvironment) {
    const resolved = resolveSetOptions(options);
    super(resolved, environment);
    this.#options = resolved;
    this.#ids = environment.ids;
    this.#verifier = new SetVerifier({
      listAdds: () => this.history.operations,
      read: async (context) => parseIds(await resolved.read(context)),
      nodes: resolved.nodes,
      timeoutMs: resolved.readTimeoutMs ?? resolved.timeoutMs,
      pace: this.pace,
      waitForAdds: () => this.waitForCalls(),
    });
  }

  get [probe](): WorkloadProbe {
    const { read, readCopy, isReadRepeatable, nodes, timeoutMs, findPrimary, clients } =
      this.#options;
    const verifier = this.#verifier;
    const waitForCalls = (): Promise<void> => this.waitForCalls();
    const basics = {
      nodes,
      timeoutMs,
      findPrimary,
      clients,
      verifier,
      pace: this.pace,
      waitForCalls,
    };
    // Such reads may drain a queue, or never end while clients write.
    if (isReadRepeatable !== true) return basics;
    return {
      ...basics,
      readSet: async (context) => parseIds(await read(context)),
      readCopy: readCopy && (async (context) => parseIds(await readCopy(context))),
      hasAnomaly: (verification) => verifier.verify(verification),
    };
  }

  override get history(): History {
    return { ...super.history, set: this.#finalState ?? {} };
  }

  protected nextRequest(): ServiceRequest {
    const id = this.#ids.next();
    const key = String(id);
    return {
      key,
      action: { kind: 'create', value: key },
      send: async (context) => {
        requireSuccess(await this.#options.add(id, context));
        return acknowledgedOutcome;
      },
    };
  }

  protected async readFinalState(withinMs: number, signal: AbortSignal): Promise<void> {
    if (this.#finalState !== undefined) return;
    const { add, read, readCopy, nodes, timeoutMs, isReadRepeatable = false } = this.#options;
    const { operations } = this.history;
    const addedIds = new Set(operations.map(({ key }) => key));
    // Any other ID of the sequence is a marker, or belongs to another workload.
    const isOwnId = (id: string): boolean => addedIds.has(id) || !this.#ids.has(id);
    this.#reader ??= new SetReader({
      read: async (context) => parseIds(await read(context)),
      isOwnId,
      addMarker: async (context) => {
        const id = this.#ids.next();
        requireSuccess(await add(id, context));
        return String(id);
      },
      addTimeoutMs: timeoutMs,
      isRepeatable: isReadRepeatable,
    });
    const options = {
      reader: this.#reader,
      readLimits: { ...this.#getReadLimits(), withinMs, signal },
      acknowledged: operations.flatMap(({ key, outcome }) => (outcome.kind === 'ok' ? key : [])),
    };
    const { hasAnomaly, lateWriteMs } = this.#verifier;
    // After a confirmed anomaly, waiting for the nodes' copies would only delay the verdict.
    this.#finalState =
      hasAnomaly || (nodes ?? lateWriteMs) === undefined
        ? await readSetOnce(options)
        : await readFinalSet({
            ...options,
            nodes: nodes ?? [],
            lateWriteMs,
            timeoutMs,
            withinMs,
            signal,
            readCopy:
              readCopy && (async (context) => parseIds(await readCopy(context)).filter(isOwnId)),
            onLoss: (finalRead) => (this.#finalState = { finalRead }),
          });
    if (hasAnomaly && checkSet(this.history).kind === 'complete')
      throw new ClusterError(
        'E_FAILED',
        'the run ended early because reads were wrong for several seconds, but the final read is right; make read fail on a node whose data may be stale',
      );
  }

  #getReadLimits(): Omit<RetryOptions, 'withinMs'> {
    const { nodes, timeoutMs, readTimeoutMs } = this.#options;
    if (readTimeoutMs === undefined) return { nodes, timeoutMs };
    const { operations } = this.history;
    const isWriter = (node: string): boolean =>
      operations.findLast((request) => request.node === node)?.outcome.kind === 'ok';
    return {
      // A node that does not acknowledge writes may let the read hang for all of its time.
      nodes: nodes?.toSorted((a, b) => Number(isWriter(b)) - Number(isWriter(a))),
      timeoutMs: readTimeoutMs,
      // So may a dead connection, which needs a second attempt. More would multiply the wait for a service that hangs.
      attemptsMin: 2,
      finishesAttempts: true,
    };
  }
}
