// Which clients of a run are the operator, and which the test.
import { isAside, mayBeTest } from './seen.js';
import type { Caller, Facts, KubernetesSeen } from './seen.js';

/** Names of callers. */
export type Roles = {
  readonly operators: readonly string[];
  /** Those of them through which the test asks, too, as with envtest's one configuration for both. */
  readonly shared: readonly string[];
  readonly others: readonly string[];
  /** Also for a caller that no run has shown, as one whose user is made up anew each time. */
  readonly isOperator: (caller: Caller) => boolean;
  /** An operator runs in the test's process, so what the test does not send there is the operator's, by any client. */
  readonly isInTest?: boolean;
};

export type Hints = {
  /** The test has asked where nothing fails. */
  readonly usesDirect: boolean;
  /** A part of the names of the operator's callers. */
  readonly word?: string | undefined;
};

/** Of client-go, fabric8, the Java client, kube-rs and Node's clients. Each helper of a test may make a client with it. */
const defaultAgent =
  /kubernetes\/[^/\s]+$|^fabric8-kubernetes-client|^Kubernetes Java Client|^OpenAPI-Generator|^node(-fetch.*)?$|^$/;

/** From requests without a failure. An operator is known by its watches of whole kinds. */
export function rolesOf(all: readonly KubernetesSeen[], { usesDirect, word }: Hints): Roles {
  const seen = all.filter(({ isSpared }) => isSpared !== true);
  const callersOf = (some: readonly Facts[]): readonly Caller[] => [
    ...new Map(some.map(({ caller }) => [caller.name, caller])).values(),
  ];
  const watchers = callersOf(seen.filter(isInformer));
  const isOperator = (caller: Caller): boolean => {
    if (word !== undefined) return caller.name.includes(word);
    if (watchers.length === 0) return usesDirect || !(caller.isTest || isKubectl(caller));
    // In a process of its own it may write by another client than the one that watches.
    return watchers.some((one) =>
      one.isTest ? one.name === caller.name : one.program === caller.program && !caller.isTest,
    );
  };
  const operators = callersOf(seen).filter(isOperator);
  const testers = callersOf(seen.filter((one) => one.sort === 'write' && !isAside(one))).filter(
    (one) => !isOperator(one),
  );
  // Another user alone is no sign: tests of rights have one beside their usual client.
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

/** An operator reads from its cache, so whoever gets single objects through a shared client is the test. */
export function isOfTest(roles: Roles, { caller, verb, sender }: Facts): boolean {
  const { isOperator, shared, isInTest = false } = roles;
  if (sender !== undefined) return sender === 'test' || !(isInTest || isOperator(caller));
  return !isOperator(caller) || (verb === 'get' && shared.includes(caller.name));
}

/** `kubectl wait` watches, too. */
function isInformer({ sort, isOfOne, caller }: KubernetesSeen): boolean {
  return sort === 'watch' && !isOfOne && !isKubectl(caller);
}

function isKubectl({ agent }: Caller): boolean {
  return agent.startsWith('kubectl');
}
