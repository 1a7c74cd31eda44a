// Decides which faults a search injects into which clients of an API server, and in which order.
import { ClusterError, shellQuote } from '@corral/kit';
import type { RequestFault, RequestFaultKind } from '@corral/fault-proxy';
import {
  bypassHelp,
  inferRoles,
  isBackgroundResource,
  isEnvtestResource,
  isFromDirectCall,
  isInformerRequest,
  isTestRequest,
  selectFaults,
} from '@corral/fault-proxy/kubernetes';
import type { KubernetesRequestRecord, Roles } from '@corral/fault-proxy/kubernetes';
import type { TestRun } from '../runs/test-run.js';
import type { Protocol } from '../state/protocol.js';
import { createRules } from './rules/index.js';
import { getRequests } from './analysis/timeline.js';

/**
 * The priority of each kind of fault. Kinds with lower numbers are tried first, because they expose bugs more
 * often. The kinds with the highest numbers take seconds per run, and client libraries usually handle them
 * correctly.
 */
const tiers: Readonly<Record<RequestFaultKind<'kubernetes'>, number>> = {
  'killed-before': 1,
  'killed-after': 1,
  'answer-lost': 2,
  refused: 2,
  conflict: 2,
  'stale-cache': 3,
  overtaken: 4,
  'watch-expired': 4,
  'watch-ended': 6,
  restarted: 7,
  throttled: 8,
};
const informerTier = 7;
const directCallsNote =
  'the tests call Reconcile directly; after a fault, Corral calls it again, as a manager would';

/**
 * Creates the protocol for Kubernetes. A client is treated as the operator if its name contains the text in
 * `operator`. If `operator` is undefined, Corral recognizes the operator by its watches.
 */
export function kubernetesProtocol({
  operator,
}: {
  readonly operator: string | undefined;
}): Protocol {
  const findRoles = (baselines: readonly TestRun[]): Roles => {
    const usesDirect = baselines.some((run) => run.usesDirect === true);
    return inferRoles(baselines.flatMap(getRequests), { usesDirect, word: operator });
  };
  return {
    name: 'kubernetes',
    run: 'corral run --kubernetes',
    choose(baselines, vocabulary) {
      const roles = findRoles(baselines);
      const traces = baselines.map(getRequests);
      const requests = traces.flat();
      const { shared: ambiguousNames, ...faults } = selectFaults(traces, vocabulary, roles);
      // Inject no faults if the operator only starts up in this test. It then has no work that a fault could disturb.
      const hasWork = requests.some((request) => isOperatorWork(request, roles));
      return {
        ...(hasWork ? faults : { cases: [], similar: [], races: [] }),
        lacksOperator:
          requests.length > 0 && requests.every((request) => isTestRequest(roles, request)),
        said: [
          ...(requests.some(isFromDirectCall) ? [directCallsNote] : []),
          ...describeRoles(roles, requests, ambiguousNames.size > 0),
        ],
        spares: (request) => isTestRequest(roles, request as KubernetesRequestRecord),
        tierOf: (fault, request) =>
          getFaultTier(
            fault,
            request as KubernetesRequestRecord | undefined,
            requests,
            ambiguousNames,
          ),
        rules: createRules(roles),
      };
    },
    unreachable: bypassHelp,
    // Wait longer than usual for the first request, because the tests may have to boot an API server first.
    silenceMs: 30_000,
    // Spend less time than the default on running new tests without a fault. Each test needs more such runs later,
    // to compare its objects.
    baselineTimeFraction: 1 / 3,
    hasSlowRuns: true,
    adviceOnPort: (port) =>
      port === 8080
        ? 'in controller-runtime, Metrics: metricsserver.Options{BindAddress: "0"} turns that listener off'
        : undefined,
    shapeOf: (request) => (request as KubernetesRequestRecord).class,
    unasked: (baselines) =>
      createNoOperatorError(baselines.flatMap(getRequests), findRoles(baselines), operator),
  };
}

function isOperatorWork(request: KubernetesRequestRecord, roles: Roles): boolean {
  const { isSpared, sort, verb } = request;
  return (
    isSpared !== true &&
    !isTestRequest(roles, request) &&
    !isBackgroundResource(request) &&
    (sort === 'event' || isFromDirectCall(request) || (verb !== 'list' && verb !== 'watch'))
  );
}

function describeRoles(
  roles: Roles,
  requests: readonly KubernetesRequestRecord[],
  hasAmbiguousRequests: boolean,
): readonly string[] {
  if (roles.isInTest === true && requests.some(({ sender }) => sender === 'operator')) {
    return [
      "the operator runs inside the test process; Corral identifies its requests from Ginkgo's progress reports",
    ];
  }
  const sharedClientNote =
    'the test and the operator share one client: a request is attributed to the operator only if the operator logs its error';
  const describeClient = (caller: string): string =>
    caller.replace(/^(.*) in the test's process$/s, 'a client inside the test process, $1');
  const directCallers = requests.filter(isFromDirectCall).map(({ caller }) => caller.name);
  const others = roles.others.filter((caller) => !directCallers.includes(caller));
  return [
    ...roles.operators.map((caller) => `detected the operator: ${describeClient(caller)}`),
    ...others.map((caller) => `no faults are injected for: ${describeClient(caller)}`),
    ...(hasAmbiguousRequests ? [sharedClientNote] : []),
  ];
}

function getFaultTier(
  { kind, name }: RequestFault,
  request: KubernetesRequestRecord | undefined,
  requests: readonly KubernetesRequestRecord[],
  ambiguousNames: ReadonlySet<string>,
): number {
  const tier = tiers[kind as RequestFaultKind<'kubernetes'>];
  if (request === undefined || request.sort === 'event') return tier;
  if (isInformerRequest(request, requests)) return Math.max(tier, informerTier);
  // If it is unclear whether the test or the operator sent the request, try `refused` first. Whoever sent the
  // request prints that fault's error, which identifies the sender.
  if (ambiguousNames.has(name)) return kind === 'refused' ? 1 : tier + 2;
  if (request.sort === 'read') return tier + 1;
  return request.verb === 'create' && kind !== 'throttled' ? tier - 1 : tier;
}

function createNoOperatorError(
  requests: readonly KubernetesRequestRecord[],
  { isOperator }: Roles,
  operator: string | undefined,
): ClusterError {
  const clients = [...new Set(requests.map(({ caller }) => `\n  ${caller.name}`))].join('');
  if (operator !== undefined && !requests.some(({ caller }) => isOperator(caller))) {
    return new ClusterError(
      'E_USAGE',
      `--operator ${operator}: no client matches this text. These clients sent requests:${clients}`,
    );
  }
  const reason =
    operator === undefined
      ? 'Corral detected no operator: no client both watches objects and acts on them'
      : `the clients that match --operator ${operator} sent no request for the operator, only for the test code or envtest`;
  const candidate = operator === undefined ? findOperatorWithoutWatches(requests) : undefined;
  const message = `the command passed, but ${reason}. These clients sent requests:${clients}`;
  const remedy =
    'start the manager in your tests, or call Reconcile from a _test.go file that Corral compiles with go test or ginkgo';
  return new ClusterError('E_FAILED', message, {
    remedies:
      candidate === undefined
        ? [remedy]
        : [
            remedy,
            `--operator ${shellQuote(candidate)}  # selects an operator that does not use watches`,
          ],
  });
}

/**
 * Finds a client that acts like an operator, but was not detected as one. Returns its program name, which the
 * user can pass to `--operator` to get faults to try.
 */
function findOperatorWithoutWatches(
  requests: readonly KubernetesRequestRecord[],
): string | undefined {
  const programs = new Set(requests.map(({ caller }) => caller.program).filter(Boolean));
  return [...programs].find((program) => {
    const roles = inferRoles(requests, { usesDirect: false, word: program });
    return requests.some(
      (request) => isOperatorWork(request, roles) && !isEnvtestResource(request),
    );
  });
}
