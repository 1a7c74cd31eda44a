// Probes as the source of a check's requests. They check only that the application recovers.
import { ClusterError, errorMessage, systemClock } from '@corral/kit';
import { evaluateProbes } from '../report/report.js';
import { callService } from '../workload/service-calls.js';
import { hold, openScope } from '../workload/waits.js';
import type { CheckedService, UnitFailure } from './checked-service.js';
import { StatusError, sendProbe } from './http-probe.js';
import type { HttpProbe, ProbeEndpoint } from './http-probe.js';
import { ProbeWorkload } from './probe-workload.js';
import type { ServiceLayout } from './project.js';
import { describeSlowness } from './slow-service.js';
import type { PreparedWorkload, SourceOptions, WorkloadSource } from './workload-source.js';

export type ProbeSourceOptions = {
  /** If there are any, they replace the client. */
  readonly probes?: readonly HttpProbe[];
  /** The probes per second while the check counts their failures. Default: `rate`. */
  readonly burstRate?: number | undefined;
  /** Receives the errors of the requests and of the units while the check waits for the service. */
  readonly onNotice?: ((text: string) => void) | undefined;
};

type ProbeFailure = { readonly text: string; readonly isTimeout: boolean; readonly status: number };

/** After this time, an error is shown. It ends the check if its status blames the request. */
const firstErrorMs = 3_000;
const retryMs = 250;
/** How servers reject a `Host`. A 404 is not among them, because `localhost` could then reach another site. */
const hostRejections = [400, 403, 421];

export class ProbeSource implements WorkloadSource {
  readonly layout: ServiceLayout;
  readonly firstSuccess = 'each probe to succeed';
  readonly evaluate = evaluateProbes;
  readonly #service: CheckedService;
  readonly #options: SourceOptions & ProbeSourceOptions;
  readonly #endpoints: readonly ProbeEndpoint[];
  #workload: ProbeWorkload | undefined;

  /** Throws `ClusterError` E_CONFIG if the cluster has no address for a probe. */
  constructor(service: CheckedService, options: SourceOptions & ProbeSourceOptions) {
    this.#service = service;
    this.#options = options;
    this.#endpoints = (options.probes ?? []).flatMap((probe) => listEndpoints(service, probe));
    const clientNodes = [...new Set(this.#endpoints.map(({ node }) => node))];
    this.layout = { ...service.layout, clientNodes, isProbed: true };
  }

  get doubt(): string | undefined {
    return this.#workload?.isRateLimited === true
      ? 'the probes have exceeded a rate limit, so either they need a lower --rate or another URL'
      : undefined;
  }

  async prepare(signal: AbortSignal): Promise<PreparedWorkload> {
    using scope = openScope(signal);
    const endpoints = await Promise.all(
      this.#endpoints.map((endpoint) => this.#waitForSuccess(endpoint, scope.signal)),
    );
    this.#workload = new ProbeWorkload(endpoints, this.#options, this.#service.listMarks);
    return { workload: this.#workload, gaps: [] };
  }

  explainStartTimeout(cause: unknown, unitFailure: UnitFailure | undefined): ClusterError {
    const reasons = [unitFailure?.text ?? [], errorMessage(cause)].flat();
    return new ClusterError('E_FAILED', `cannot start the check: ${reasons.join('; ')}`, {
      cause,
      details: unitFailure?.error.details ?? {},
      remedies: [
        ...(cause instanceof ClusterError ? cause.remedies : []),
        `check that the service listens on the URL's port, on ${this.layout.isCompose ? '0.0.0.0' : '$private_ipv4'} and not on localhost, and read its log`,
        `increase --recovery-time: ${describeSlowness()}`,
      ],
    });
  }

  describeBaseline(): string {
    return `each probe succeeds on ${this.layout.clientNodes.join(' ')}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Each probe has a connection of its own, so nothing is left open.
  }

  /** Returns the endpoint with a `Host` that the server accepts. */
  async #waitForSuccess(endpoint: ProbeEndpoint, signal: AbortSignal): Promise<ProbeEndpoint> {
    const { withinMs, onNotice } = this.#options;
    const { node, probe, hostHeader } = endpoint;
    const local = { ...endpoint, hostHeader: hostHeader.replace(probe.host, 'localhost') };
    const startedAt = systemClock.now();
    for (let isShown = false; ;) {
      const failure = await this.#findFailure(endpoint, signal);
      if (failure === undefined) return endpoint;
      const mayRejectHost = hostRejections.includes(failure.status);
      // The URL's host may be rejected only while the server starts, so it gets a second attempt.
      if (mayRejectHost && (await this.#findFailure(local, signal)) === undefined) {
        if ((await this.#findFailure(endpoint, signal)) === undefined) return endpoint;
        onNotice?.(
          `${node} rejects "Host: ${hostHeader}", so its probe sends "${local.hostHeader}"`,
        );
        return local;
      }
      const elapsedMs = systemClock.now() - startedAt;
      const text = `the probe keeps failing on ${node}: ${failure.text}`;
      if (failure.status < 500 && elapsedMs >= Math.min(firstErrorMs, withinMs))
        throw new ClusterError('E_FAILED', `cannot start the check: ${text}`, {
          remedies: [
            'choose a URL that responds to GET with a status below 400',
            ...(mayRejectHost
              ? ([`make the server accept "${probe.host}" or "localhost" as its Host`] as const)
              : []),
          ],
        });
      if (elapsedMs >= withinMs)
        throw new ClusterError('E_TIMEOUT', text, {
          remedies: failure.isTimeout ? ['increase --request-timeout if the URL is slow'] : [],
        });
      if (elapsedMs >= firstErrorMs && !isShown) onNotice?.(text);
      isShown ||= elapsedMs >= firstErrorMs;
      await hold(retryMs, signal);
    }
  }

  /** Sends one probe. The status of a failure is Infinity if there was no response. */
  async #findFailure(
    endpoint: ProbeEndpoint,
    signal: AbortSignal,
  ): Promise<ProbeFailure | undefined> {
    let status = Infinity;
    const result = await callService(
      (context) =>
        sendProbe(endpoint, context.signal).catch((error: unknown) => {
          if (error instanceof StatusError) status = error.status;
          throw error;
        }),
      this.#options.timeoutMs,
      signal,
    );
    signal.throwIfAborted();
    if (result.kind === 'ok') return undefined;
    return { text: result.failure, isTimeout: result.kind === 'timeout', status };
  }
}

export function toUnknownHostError({ host }: HttpProbe, names: readonly string[]): ClusterError {
  return new ClusterError(
    'E_CONFIG',
    `cannot probe "${host}", because the cluster has no such service or node`,
    {
      remedies: [`use one of these hosts, with the port inside it: ${names.join(', ')}`],
    },
  );
}

function listEndpoints(
  { layout, addresses, nodeAddresses }: CheckedService,
  probe: HttpProbe,
): readonly ProbeEndpoint[] {
  const isHost = (name: string): boolean => name.toLowerCase() === probe.host;
  const nodes =
    layout.services.find(({ name }) => isHost(name))?.nodes ??
    Object.keys(nodeAddresses).filter(isHost);
  if (nodes.length === 0)
    throw toUnknownHostError(
      probe,
      layout.services.map(({ name }) => name),
    );
  return nodes.map((node) => {
    const address = addresses[node]?.[probe.port];
    if (address !== undefined) return { probe, node, address, hostHeader: probe.url.host };
    throw new ClusterError(
      'E_CONFIG',
      `cannot probe ${node}, because its port ${probe.port} is not published (published ports: ${Object.keys(addresses[node] ?? {}).join(', ') || 'none'})`,
      {
        remedies: [
          'add the port to "expose" in the Compose file, or to "publish" in the cluster file',
        ],
      },
    );
  });
}
