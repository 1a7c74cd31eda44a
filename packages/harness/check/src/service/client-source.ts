// The user's client program as the source of a check's requests.
import { ClusterError, errorMessage } from '@corral/kit';
import { evaluateHistory } from '../report/report.js';
import type { CheckedService, UnitFailure } from './checked-service.js';
import { ClientErrors } from './client-errors.js';
import { ClientPool } from './client-pool.js';
import type { ClientCommand } from './client-process.js';
import type { ClientTrial } from './client-trial.js';
import { prepareWorkload } from './client-workload.js';
import type { ServiceWorkloadName } from './client-workload.js';
import { hasGuessedReplicas, hasOtherServices } from './project.js';
import type { ServiceLayout } from './project.js';
import { describeSlowness } from './slow-service.js';
import type { PreparedWorkload, SourceOptions, WorkloadSource } from './workload-source.js';

export type ClientSourceOptions = {
  readonly client: ClientCommand;
  /** Provides the first process of `client`. */
  readonly trial?: ClientTrial;
  readonly workload: ServiceWorkloadName;
  /** Makes the check throw if the service has data from an earlier run. */
  readonly needsEmptyService?: boolean;
};

export class ClientSource implements WorkloadSource {
  readonly layout: ServiceLayout;
  readonly firstSuccess = 'the first acknowledged write';
  readonly evaluate = evaluateHistory;
  readonly errors: ClientErrors;
  readonly broken: AbortSignal;
  readonly #service: CheckedService;
  readonly #options: SourceOptions & ClientSourceOptions;
  readonly #pool: ClientPool;

  constructor(service: CheckedService, options: SourceOptions & ClientSourceOptions) {
    this.#service = service;
    this.#options = options;
    this.layout = service.layout;
    this.#pool = new ClientPool(options.client, service.addresses, {
      clientsPerNode: Math.ceil(options.clients / this.layout.clientNodes.length),
      firstStartMs: options.withinMs / 2,
      trial: options.trial,
      nodeAddresses: service.nodeAddresses,
    });
    this.errors = new ClientErrors(this.#pool);
    this.broken = this.#pool.broken;
  }

  get doubt(): string | undefined {
    return this.crashes.isOngoing ? 'the client keeps crashing, so either it has a bug' : undefined;
  }

  get crashes(): ClientPool['crashes'] {
    return this.#pool.crashes;
  }

  async prepare(signal: AbortSignal): Promise<PreparedWorkload> {
    const { layout } = this;
    const { clientNodes: nodes } = layout;
    const { clients, rate, timeoutMs, needsEmptyService = false } = this.#options;
    const prepared = await prepareWorkload(this.errors, {
      ...this.#options,
      nodes,
      mayIgnoreNode: hasOtherServices(layout),
      areReplicasGuessed: hasGuessedReplicas(layout),
      signal,
    });
    if (prepared.hasOldData && needsEmptyService)
      throw new ClusterError('E_FAILED', 'the service still has the data of an earlier run');
    // A read of the setup that is still draining a queue would consume the first writes.
    await this.#pool.killAbandoned();
    const workload = this.#service.workload({ ...prepared.calls, nodes, clients, rate, timeoutMs });
    return { ...prepared, workload };
  }

  explainStartTimeout(cause: unknown, unitFailure: UnitFailure | undefined): ClusterError {
    if (this.crashes.isOngoing && unitFailure === undefined) {
      const message = `cannot start the check: the client keeps crashing: ${errorMessage(cause)}`;
      return new ClusterError('E_FAILED', message, {
        cause,
        remedies: [
          'fix the client; client.log has all its output',
          'increase --recovery-time if it crashes only because the service is still starting',
        ],
      });
    }
    const reasons = [unitFailure?.text ?? [], errorMessage(cause)].flat();
    const message = `cannot start the check: ${reasons.join('; ')}; unless the client has a bug, the service is not ready, but ${describeSlowness()}`;
    return new ClusterError('E_FAILED', message, {
      cause,
      details: unitFailure?.error.details ?? {},
      remedies: [
        "read client.log for the client's errors, and the service's logs for its own",
        'check that the client flushes its stdout after each response, and that it can reach the service',
        'increase --recovery-time if the service or the client is slow to start, or --request-timeout if a request is slow',
      ],
    });
  }

  describeBaseline(writers: readonly string[], primaries: readonly string[]): string {
    const { layout } = this;
    const isProject = hasOtherServices(layout);
    const via = writers.length === 0 ? '' : ` via ${writers.join(' ')}`;
    const text = `${isProject ? 'the application' : layout.unit} accepts writes${via}`;
    if (isProject && (primaries.length === 0 || layout.targets.length === 1)) return text;
    if (primaries.length === 0) return `${text} · no primary is known`;
    return `${text} · ${primaries.length === 1 ? 'primary' : 'primaries'} ${primaries.join(' ')}`;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#pool[Symbol.asyncDispose]();
  }
}
