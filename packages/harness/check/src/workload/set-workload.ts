// Runs Jepsen's set test against the user's own service: clients add unique IDs, and a final read
// returns the IDs that the service kept.
import type { History } from '@corral/history-checker';
import { readFinalSet } from './final-set.js';
import type { IdSequence } from './id-sequence.js';
import { parseIds, requireSuccess, retryCall } from './service-calls.js';
import type { CallContext } from './service-calls.js';
import { resolveSetOptions } from './service-options.js';
import type { ResolvedClientOptions, SetWorkloadOptions } from './service-options.js';
import { ServiceWorkload } from './service-workload.js';
import type { ServiceEnvironment, ServiceRequest } from './service-workload.js';

const acknowledgedOutcome = { kind: 'ok', node: undefined, previous: undefined } as const;

export class SetWorkload extends ServiceWorkload {
  readonly #options: SetWorkloadOptions & ResolvedClientOptions;
  readonly #ids: IdSequence;
  #finalState: History['set'];

  constructor(options: SetWorkloadOptions, environment: ServiceEnvironment) {
    const resolved = resolveSetOptions(options);
    super(resolved, environment);
    this.#options = resolved;
    this.#ids = environment.ids;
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
    const { nodes, readCopy, timeoutMs } = this.#options;
    const { operations } = this.history;
    const addedIds = new Set(operations.map(({ key }) => key));
    const omitOtherWorkloads = (call: SetWorkloadOptions['read']) => async (context: CallContext) =>
      parseIds(await call(context)).filter((id) => addedIds.has(id) || !this.#ids.has(id));
    const read = omitOtherWorkloads(this.#options.read);
    const limits = { timeoutMs, withinMs, signal };
    this.#finalState =
      nodes === undefined
        ? { finalRead: await retryCall(read, limits) }
        : await readFinalSet({
            ...limits,
            nodes,
            read,
            readCopy: readCopy && omitOtherWorkloads(readCopy),
            onLoss: (finalRead) => (this.#finalState = { finalRead }),
            acknowledged: operations.flatMap(({ key, outcome }) =>
              outcome.kind === 'ok' ? key : [],
            ),
          });
  }
}
