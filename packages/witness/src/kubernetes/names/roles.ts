// Determines which clients in a run belong to the operator, and which to the test.
import { isAside, mayBeTest } from './seen.js';
import type { Caller, Facts, KubernetesSeen } from './seen.js';

/** The callers of a run by role. The arrays hold caller names. */
export type Roles = {
  readonly operators: readonly string[];
  /** The operator's callers that the test uses too, as when both use envtest's single client configuration. */
  readonly shared: readonly string[];
  readonly others: readonly string[];
  /** Also works for a caller that no run has recorded, such as one whose user name is generated anew each time. */
  readonly isOperator: (caller: Caller) => boolean;
  /**
   * Whether the operator runs in the test's process. If so, every request from that process that
   * the test did not send is the operator's, whichever client it uses.
   */
  readonly isInTest?: boolean;
};

export type Hints = {
  /** Whether the test has used the direct, fault-free port. */
  readonly usesDirect: boolean;
  /** A substring of the names of the operator's callers. */
  readonly word?: string | undefined;
};

/**
 * The default user agents of client-go, fabric8, the Java client, kube-rs and Node's clients. Any
 * test helper may create a client with one of them.
 */
const defaultAgent =
  /kubernetes\/[^/\s]+$|^fabric8-kubernetes-client|^Kubernetes Java Client|^OpenAPI-Generator|^node(-fetch.*)?$|^$/;

/**
 * Infers the roles from requests recorded without a fault. An operator is recognized by its watches
 * of entire kinds.
 */
export function rolesOf(all: readonly KubernetesSeen[], { usesDirect, word }: Hints): Roles {
  const seen = all.filter(({ isSpared }) => isSpared !== true);
  const callersOf = (some: readonly Facts[]): readonly Caller[] => [
    ...new Map(some.map(({ caller }) => [caller.name, caller])).values(),
  ];
  const watchers = callersOf(seen.filter(isInformer));
  const isOperator = (caller: Caller): boolean => {
    if (word !== undefined) return caller.name.includes(word);
    if (watchers.length === 0) return usesDirect || !(caller.isTest || isKubectl(caller));
    // An operator in its own process may write through a different client than the one that watches.
    return watchers.some((one) =>
      one.isTest ? one.name === caller.name : one.program === caller.program && !caller.isTest,
    );
  };
  const operators = callersOf(seen).filter(isOperator);
  const testers = callersOf(seen.filter((one) => one.sort === 'write' && !isAside(one))).filter(
    (one) => !isOperator(one),
  );
  // A different user alone proves nothing, because permission tests use a second user besides their
  // usual client.
  const hasOwnAgent = ({ program, agent }: Caller): boolean =>
    !defaultAgent.test(agent) &&
    testers.some((one) => one.program === program && one.agent !== agent && !isKubectl(one));
  const isShared = (caller: Caller): boolean =>
    mayBeTest(caller) && !usesDirect && !hasOwnAgent(caller);
  const namesOf = (some: readonly Caller[]): readonly string[] => some.map(({ name }) => name);
  return {
    operators: namesOf(operators),
    shared: namesOf(operators.filter(isShared)),
    others: namesOf(callersOf(seen).filter((one) => !isOperator(one))),
    isOperator,
    isInTest: word === undefined && watchers.some(mayBeTest),
  };
}

/**
 * Whether the test sent the request. An operator reads from its cache, so a `get` through a shared
 * client is attributed to the test.
 */
export function isOfTest(roles: Roles, { caller, verb, sender }: Facts): boolean {
  const { isOperator, shared, isInTest = false } = roles;
  if (sender !== undefined) return sender === 'test' || !(isInTest || isOperator(caller));
  return !isOperator(caller) || (verb === 'get' && shared.includes(caller.name));
}

/** Excludes kubectl, because `kubectl wait` also opens watches. */
function isInformer({ sort, isOfOne, caller }: KubernetesSeen): boolean {
  return sort === 'watch' && !isOfOne && !isKubectl(caller);
}

function isKubectl({ agent }: Caller): boolean {
  return agent.startsWith('kubectl');
}
