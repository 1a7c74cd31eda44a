// Determines which clients in a run belong to the operator, and which to the test.
import { isBackgroundResource, isFromDirectCall, mayBeTest } from './request-record.js';
import type { Caller, RequestInfo, KubernetesRequestRecord } from './request-record.js';

/** Says which callers belong to the operator. Each array holds `Caller.name` values. */
export type Roles = {
  readonly operators: readonly string[];
  /**
   * The callers that both the operator and the test use, as when they share envtest's single client
   * configuration.
   */
  readonly shared: readonly string[];
  readonly others: readonly string[];
  /**
   * Whether a caller belongs to the operator. This also works for callers that no run has recorded, such as a
   * caller with a random user name.
   */
  readonly isOperator: (caller: Caller) => boolean;
  /**
   * Whether the operator runs in the test's process. If so, any request from that process that the
   * test did not send counts as the operator's.
   */
  readonly isInTest?: boolean;
};

type RoleHints = {
  /** Whether the test has used the direct, fault-free port. */
  readonly usesDirect: boolean;
  /** If set, callers whose name contains this text belong to the operator. */
  readonly word?: string | undefined;
};

/**
 * The default user agents of client-go, fabric8, the Java client, kube-rs and Node's clients. Any
 * test helper may create a client with one of them.
 */
const defaultAgentPattern =
  /kubernetes\/[^/\s]+$|^fabric8-kubernetes-client|^Kubernetes Java Client|^OpenAPI-Generator|^node(-fetch.*)?$|^$/;

/**
 * Infers the roles from the requests of baseline runs. An operator is recognized by watching all
 * objects of a kind, as informers do.
 */
export function inferRoles(
  requests: readonly KubernetesRequestRecord[],
  { usesDirect, word: nameFragment }: RoleHints,
): Roles {
  // Ignore the requests of direct `Reconcile` calls. They go through the test's client, so they say nothing
  // about that client's role.
  const candidates = requests.filter(
    (request) => request.isSpared !== true && !isFromDirectCall(request),
  );
  const distinctCallers = (subset: readonly RequestInfo[]): readonly Caller[] => [
    ...new Map(subset.map(({ caller }) => [caller.name, caller])).values(),
  ];
  const watchers = distinctCallers(candidates.filter(isInformerWatch));
  const isOperator = (caller: Caller): boolean => {
    if (nameFragment !== undefined) return caller.name.includes(nameFragment);
    if (watchers.length === 0) return usesDirect || !(caller.isTest || isKubectl(caller));
    // If the watcher runs outside the test, count all clients of its program as the operator, because an
    // operator may write through one client and watch through another.
    return watchers.some((watcher) =>
      watcher.isTest
        ? watcher.name === caller.name
        : watcher.program === caller.program && !caller.isTest,
    );
  };
  const operators = distinctCallers(candidates).filter(isOperator);
  const testCallers = distinctCallers(
    candidates.filter((request) => request.sort === 'write' && !isBackgroundResource(request)),
  ).filter((caller) => !isOperator(caller));
  // Tell the operator from the test by user agent and not by user, because a test that checks permissions also
  // sends requests as a second user.
  const hasDistinctAgent = ({ program, agent }: Caller): boolean =>
    !defaultAgentPattern.test(agent) &&
    testCallers.some(
      (testCaller) =>
        testCaller.program === program && testCaller.agent !== agent && !isKubectl(testCaller),
    );
  const isShared = (caller: Caller): boolean =>
    mayBeTest(caller) && !usesDirect && !hasDistinctAgent(caller);
  const toNames = (callers: readonly Caller[]): readonly string[] =>
    callers.map(({ name }) => name);
  return {
    operators: toNames(operators),
    shared: toNames(operators.filter(isShared)),
    others: toNames(distinctCallers(candidates).filter((caller) => !isOperator(caller))),
    isOperator,
    isInTest: nameFragment === undefined && watchers.some(mayBeTest),
  };
}

/**
 * Whether the test, and not the operator, sent the request. If the sender was not detected, a `get` through a
 * shared client is attributed to the test, because an operator reads from its cache.
 */
export function isTestRequest(roles: Roles, request: RequestInfo): boolean {
  if (isFromDirectCall(request)) return false;
  const { caller, verb, sender } = request;
  const { isOperator, shared, isInTest = false } = roles;
  if (sender !== undefined) return sender === 'test' || !(isInTest || isOperator(caller));
  return !isOperator(caller) || (verb === 'get' && shared.includes(caller.name));
}

/**
 * Whether the request watches all objects of a kind, as an informer does. kubectl is excluded, because
 * `kubectl wait` also opens watches.
 */
function isInformerWatch({
  sort,
  isOfOne: isSingleObject,
  caller,
}: KubernetesRequestRecord): boolean {
  return sort === 'watch' && !isSingleObject && !isKubectl(caller);
}

function isKubectl({ agent }: Caller): boolean {
  return agent.startsWith('kubectl');
}
