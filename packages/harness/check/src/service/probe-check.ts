// Runs one check of an application with probes in place of a client. It checks only that the application recovers.
// The engine treats each probe as a write, so this rewords what it reports.
import { setMaxListeners } from 'node:events';
import { ClusterError, errorMessage, systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import { evaluateProbes } from '../report/report.js';
import { startStep } from '../engine/progress.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import { hold } from '../engine/waits.js';
import { callService } from '../workload/service-calls.js';
import type { CallContext } from '../workload/service-calls.js';
import { defaultTimeoutMs } from '../workload/service-options.js';
import { evaluate, explainAnomaly, withServiceLanes } from './evaluate-run.js';
import { StatusError, sendProbe } from './http-probe.js';
import type { HttpProbe } from './http-probe.js';
import { markIndependentServices } from './probe-dependencies.js';
import { prepareFaults } from './run-faults.js';
import type { CheckedService, ServiceCheckOptions, ServiceRun } from './service-check.js';
import { addSlownessAdvice, describeSlowness } from './slow-service.js';

export type ProbeCheckOptions = Omit<ServiceCheckOptions, 'client' | 'workload'> & {
  readonly probes: readonly HttpProbe[];
};

/** One probe on one replica. */
type Endpoint = { readonly probe: HttpProbe; readonly node: string; readonly address: string };

/** After this time, an error is shown. It ends the check if its status blames the request. */
const firstErrorMs = 3_000;
const retryMs = 250;
const rewordings: readonly (readonly [RegExp, string])[] = [
  [/it no longer acknowledges writes/g, 'its probes fail'],
  [/(writes were|write was) (sent and )?acknowledged/g, 'probes succeeded'],
  [/an acknowledged write/g, 'a successful probe'],
  [/\bwrites (to resume|had stalled|did not continue|without)/g, 'probes $1'],
  [/no write succeeded/g, 'no probe succeeded'],
  [/: declare "primary" or "no-primary" in the client/g, ''],
];

/** Throws if a probe never succeeds. Other errors are returned in the result. */
export async function runProbeCheck(
  service: CheckedService,
  options: ProbeCheckOptions,
): Promise<ServiceRun> {
  const { clients, rate, signal, recoveryMs: withinMs = recoveryTimeoutMs } = options;
  const { requestTimeoutMs: timeoutMs = defaultTimeoutMs, shortRecoveryMs: recoveryMs = withinMs } =
    options;
  const endpoints = options.probes.flatMap((probe) => listEndpoints(service, probe));
  const nodes = [...new Set(endpoints.map(({ node }) => node))];
  const layout = { ...service.layout, clientNodes: nodes, isProbed: true };
  const onProgress = (step: Step): void =>
    options.onProgress?.(JSON.parse(reword(JSON.stringify(step))) as Step);
  const runFaults = prepareFaults({ ...service, layout }, { ...options, recoveryMs, onProgress });

  const setup = startStep('setup', options);
  setup.update('waiting for each probe to succeed');
  const ended = new AbortController();
  const limits = {
    withinMs,
    timeoutMs,
    signal: AbortSignal.any([ended.signal, signal ?? []].flat()),
  };
  setMaxListeners(0, limits.signal);
  await Promise.all(
    endpoints.map((endpoint) => waitForSuccess(endpoint, { ...options, ...limits })),
  ).finally(() => ended.abort());
  // A power loss must not undo the application's installation.
  await hold(service.flushMs ?? 0, signal);
  await service.syncDisks();
  const add = async (_id: number, context: CallContext): Promise<void> => {
    for (const { probe, node, address } of endpoints)
      if (node === context.node) await sendProbe(probe, address, context.signal);
  };
  await using workload = service.workload({
    add,
    read: () => Promise.resolve([]),
    nodes,
    clients,
    rate,
    timeoutMs,
  });
  await workload.start(withinMs);
  setup.finish(`each probe succeeds on ${nodes.join(' ')}`);

  const startedAt = systemClock.now();
  const run = await runFaults([workload]);
  await workload.halt();
  const { runError: cause } = run;
  const runError = addSlownessAdvice(
    cause && new ClusterError(cause.code, reword(cause.message), { cause, details: cause.details }),
  );
  const { marks, operations } = withServiceLanes(workload.history, layout.services);
  const requests = operations.map((request) => ({
    ...request,
    key: 'probe',
    action: { kind: 'get', quorum: false } as const,
  }));
  const evaluation = evaluate({ marks, operations: requests }, runError, evaluateProbes);
  return {
    ...run,
    ...evaluation,
    runError,
    project: run.project && markIndependentServices(run.project, layout),
    notCovered: run.notCovered.map(reword),
    trafficGaps: run.trafficGaps.map((gap) => ({ ...gap, reason: reword(gap.reason) })),
    ...explainAnomaly({ ...run, ...evaluation }, { recoveryMs, fullRecoveryMs: withinMs }),
    silentNodes: [],
    tookMs: systemClock.now() - startedAt,
    clientCrashes: 0,
    warnings: service.listWarnings?.(),
  };
}

function listEndpoints(
  { layout, addresses, nodeAddresses }: CheckedService,
  probe: HttpProbe,
): readonly Endpoint[] {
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
    if (address !== undefined) return { probe, node, address };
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

export function toUnknownHostError({ host }: HttpProbe, names: readonly string[]): ClusterError {
  return new ClusterError(
    'E_CONFIG',
    `cannot probe "${host}", because the cluster has no such service or node`,
    {
      remedies: [`use one of these hosts, with the port inside it: ${names.join(', ')}`],
    },
  );
}

async function waitForSuccess(
  { probe, node, address }: Endpoint,
  options: ProbeCheckOptions & { readonly withinMs: number; readonly timeoutMs: number },
): Promise<void> {
  const { withinMs, timeoutMs, signal, onNotice } = options;
  const startedAt = systemClock.now();
  for (let isShown = false; ;) {
    const result = await callService(
      (context) =>
        sendProbe(probe, address, context.signal).then(
          () => undefined,
          (error: unknown) => error,
        ),
      timeoutMs,
      signal,
    );
    signal?.throwIfAborted();
    const error = result.kind === 'ok' ? result.value : result.failure;
    if (error === undefined) return;
    const elapsedMs = systemClock.now() - startedAt;
    const text = `the probe keeps failing on ${node}: ${errorMessage(error)}`;
    const isRejected = error instanceof StatusError && error.status < 500;
    if (elapsedMs >= (isRejected ? Math.min(firstErrorMs, withinMs) : withinMs))
      throw new ClusterError('E_FAILED', `cannot start the check: ${text}`, {
        remedies: isRejected
          ? ['choose a URL that responds to GET with a status below 400']
          : [
              "check the container's port, and read the service's log",
              `increase --recovery-time: ${describeSlowness()}`,
            ],
      });
    if (elapsedMs >= firstErrorMs && !isShown) onNotice?.(text);
    isShown ||= elapsedMs >= firstErrorMs;
    await hold(retryMs, signal);
  }
}

function reword(text: string): string {
  return rewordings.reduce((result, [pattern, words]) => result.replaceAll(pattern, words), text);
}
