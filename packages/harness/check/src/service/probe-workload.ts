// A workload whose clients request URLs. After the baseline, a response counts as a success only if it is like those
// before.
import type { ResolvedClientOptions } from '../workload/service-options.js';
import { ServiceWorkload, probe } from '../workload/service-workload.js';
import type { ServiceRequest, WorkloadProbe } from '../workload/service-workload.js';
import { probeAction } from '../workload/traffic.js';
import type { CheckedService } from './checked-service.js';
import { StatusError, formatProbe, sendProbe } from './http-probe.js';
import type { ProbeEndpoint } from './http-probe.js';
import { UsualResponses } from './usual-responses.js';

type ProbeOptions = Pick<ResolvedClientOptions, 'clients' | 'timeoutMs'> & {
  readonly rate: number;
  readonly burstRate?: number | undefined;
};

const successOutcome = { kind: 'ok', node: undefined, previous: undefined } as const;
const tooManyRequests = 429;
const startCount = 100;

export class ProbeWorkload extends ServiceWorkload {
  readonly [probe]: WorkloadProbe;
  /** Whether the last probe that failed was over a rate limit. */
  isRateLimited = false;
  /** The endpoints in the order in which they are due. */
  readonly #endpoints: ProbeEndpoint[];
  /** By URL, so that replicas may swap their roles. */
  readonly #usual = new Map<string, UsualResponses>();
  /** Undefined if the probes must never be sent faster than usual. */
  #burstRate: number | undefined;
  /** How many more probes are sent at the burst rate. The first ones are, because the baseline follows them. */
  #burstCount = startCount;
  #isBaseline = true;
  #isResponseChanged = false;

  constructor(
    endpoints: readonly ProbeEndpoint[],
    { rate, burstRate, timeoutMs, ...options }: ProbeOptions,
    marks: CheckedService['listMarks'],
  ) {
    const nodes = [...new Set(endpoints.map(({ node }) => node))];
    const clients = Math.max(options.clients, nodes.length);
    super({ nodes, clients, rate, timeoutMs }, { marks });
    this.#endpoints = [...endpoints];
    this.#burstRate = burstRate;
    this[probe] = {
      nodes,
      clients,
      timeoutMs,
      waitForCalls: () => this.waitForCalls(),
      hurry: (count) => (this.#burstCount = count),
      endBaseline: () => (this.#isBaseline = false),
      isResponseChanged: () => this.#isResponseChanged,
    };
  }

  protected override get rate(): number {
    return (this.#burstCount > 0 ? this.#burstRate : undefined) ?? super.rate;
  }

  protected nextRequest(node: string | undefined): ServiceRequest {
    const index = this.#endpoints.findIndex((endpoint) => endpoint.node === node);
    const [endpoint] = this.#endpoints.splice(index, 1) as [ProbeEndpoint];
    this.#endpoints.push(endpoint);
    this.#burstCount -= 1;
    return {
      key: formatProbe(endpoint.probe),
      action: probeAction,
      send: ({ signal }) => this.#send(endpoint, signal).then(() => successOutcome),
    };
  }

  /** A probe checks no data, so there is nothing to read. */
  protected readFinalState(): Promise<void> {
    return Promise.resolve();
  }

  async #send(endpoint: ProbeEndpoint, signal: AbortSignal): Promise<void> {
    const url = formatProbe(endpoint.probe);
    const response = await sendProbe(endpoint, signal).catch((error: unknown) => {
      this.#isResponseChanged = false;
      this.isRateLimited = error instanceof StatusError && error.status === tooManyRequests;
      // The burst itself may have caused this failure.
      if (this.#isBaseline || this.isRateLimited) this.#burstRate = undefined;
      throw error;
    });
    const usual = this.#usual.getOrInsertComputed(url, () => new UsualResponses());
    if (this.#isBaseline) usual.add(response);
    const change = usual.findChange(response);
    if (change === undefined) return;
    this.#isResponseChanged = true;
    this.isRateLimited = false;
    throw new Error(`GET ${url}: ${change}`);
  }
}
