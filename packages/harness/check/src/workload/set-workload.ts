// Runs Jepsen's set test against the user's own service: clients add unique IDs, and a final read
// returns the IDs that the service kept.
import type { History } from '@corral/history-checker';
import type { IdSequence } from './id-sequence.js';
import { parseIds, requireSuccess, retryCall } from './service-calls.js';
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
    const { read, timeoutMs } = this.#options;
    const addedIds = new Set(this.history.operations.map(({ key }) => key));
    const ids = parseIds(await retryCall(read, { timeoutMs, withinMs, signal }));
    this.#finalState = { finalRead: ids.filter((id) => addedIds.has(id) || !this.#ids.has(id)) };
  }
}
