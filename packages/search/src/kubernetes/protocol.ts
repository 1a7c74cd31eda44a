// Which faults of an API server a search tries, for whom, and in which order.
import { ClusterError } from '@corral/kit';
import type { RequestFault, RequestFaultKind, RecordedRequest } from '@corral/witness';
import {
  bypassHelp,
  selectFaults,
  isBackgroundResource,
  isInformerRequest,
  isTestRequest,
  inferRoles,
} from '@corral/witness/kubernetes';
import type { KubernetesRequestRecord, Roles } from '@corral/witness/kubernetes';
import type { TestRun } from '../runs/test-run.js';
import type { Protocol } from '../runs/protocol.js';
import { examinerFor } from './examiner.js';
import { seenIn } from './timeline.js';

/** By how often they expose a bug. Those that take seconds, and that libraries handle by themselves, come last. */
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

/** `operator` is a part of the names of its callers; without it, watches tell. */
export function kubernetesProtocol({
  operator,
}: {
  readonly operator: string | undefined;
}): Protocol {
  const rolesIn = (plain: readonly TestRun[]): Roles => {
    const usesDirect = plain.some((run) => run.usesDirect === true);
    return inferRoles(plain.flatMap(seenIn), { usesDirect, word: operator });
  };
  return {
    name: 'kubernetes',
    run: 'corral run --kubernetes',
    choose(plain, vocabulary) {
      const roles = rolesIn(plain);
      const { shared, ...cases } = selectFaults(plain.map(seenIn), vocabulary, roles);
      const all = plain.flatMap(seenIn);
      const spares = (request: object): boolean =>
        isTestRequest(roles, request as KubernetesRequestRecord);
      // A manager that only starts has nothing to survive.
      const isWork = (one: KubernetesRequestRecord): boolean =>
        one.isSpared !== true &&
        !spares(one) &&
        !isBackgroundResource(one) &&
        (one.sort === 'event' || (one.verb !== 'list' && one.verb !== 'watch'));
      return {
        ...(all.some(isWork) ? cases : { cases: [], similar: [], races: [] }),
        said: saidOf(roles, all, shared),
        spares,
        tierOf: (failure, request) => tierOf(failure, request, { shared, all }),
        examiner: examinerFor(roles),
      };
    },
    unreachable: bypassHelp,
    // An API server has to boot first.
    silenceMs: 30_000,
    adviceOnPort: (port) =>
      port === 8080
        ? 'in controller-runtime, Metrics: metricsserver.Options{BindAddress: "0"} turns that listener off'
        : undefined,
    shapeOf: (request) => (request as KubernetesRequestRecord).class,
    unasked: (plain) => noOperator(plain.flatMap(seenIn), rolesIn(plain), operator),
  };
}

function tierOf(
  { kind, name }: RequestFault,
  seen: RecordedRequest | undefined,
  { shared, all }: { shared: ReadonlySet<string>; all: readonly KubernetesRequestRecord[] },
): number {
  const tier = tiers[kind as RequestFaultKind<'kubernetes'>];
  const request = seen as KubernetesRequestRecord | undefined;
  if (request === undefined || request.sort === 'event') return tier;
  if (isInformerRequest(request, all)) return Math.max(tier, informerTier);
  // Only a refusal carries a text, which shows whose request it is.
  if (shared.has(name)) return kind === 'refused' ? 1 : tier + 2;
  if (request.sort === 'read') return tier + 1;
  return request.verb === 'create' && kind !== 'throttled' ? tier - 1 : tier;
}

function saidOf(
  roles: Roles,
  all: readonly KubernetesRequestRecord[],
  shared: ReadonlySet<string>,
): readonly string[] {
  if (roles.isInTest === true && all.some(({ sender }) => sender === 'operator')) {
    return [
      "the operator runs inside the test process; Corral identifies its requests from Ginkgo's progress reports",
    ];
  }
  const doubt =
    'the test and the operator share one client: a request is attributed to the operator only if the operator logs its error';
  const clientOf = (caller: string): string =>
    caller.replace(/^(.*) in the test's process$/s, 'a client inside the test process, $1');
  return [
    ...roles.operators.map((caller) => `detected the operator: ${clientOf(caller)}`),
    ...roles.others.map((caller) => `no faults are injected for: ${clientOf(caller)}`),
    ...(shared.size > 0 ? [doubt] : []),
  ];
}

function noOperator(
  all: readonly KubernetesRequestRecord[],
  { operators }: Roles,
  word: string | undefined,
): ClusterError {
  const asked = [...new Set(all.map(({ caller }) => `\n  ${caller.name}`))].join('');
  if (word !== undefined && operators.length === 0) {
    return new ClusterError(
      'E_USAGE',
      `--operator ${word}: no client matches this text. These clients sent requests:${asked}`,
    );
  }
  const message = `the command passed, but Corral detected no operator: no client both watches objects and acts on them. These clients sent requests:${asked}`;
  return new ClusterError('E_FAILED', message, {
    remedies: [
      'start the manager in your tests: a test that calls Reconcile directly receives every error, and nothing retries',
      '--operator TEXT  # selects an operator that does not use watches',
    ],
  });
}
