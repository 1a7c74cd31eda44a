// Which clients of a run are the operator, and which the test.
import { isAside } from './seen.js';
import type { Caller, Facts, KubernetesSeen } from './seen.js';

/** Names of callers. */
export type Roles = {
  readonly operators: readonly string[];
  /** Those of them through which the test asks, too, as with envtest's one configuration for both. */
  readonly shared: readonly string[];
  readonly others: readonly string[];
};

export type Hints = {
  /** The test has asked where nothing fails. */
  readonly usesDirect: boolean;
  /** A part of the names of the operator's callers. */
  readonly word?: string | undefined;
};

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
  const isShared = ({ isTest, program }: Caller): boolean =>
    isTest && !usesDirect && !testers.some((one) => one.program === program && !isKubectl(one));
  const namesOf = (some: readonly Caller[]): readonly string[] => some.map(({ name }) => name);
  return {
    operators: namesOf(operators),
    shared: namesOf(operators.filter(isShared)),
    others: namesOf(callersOf(seen).filter((one) => !isOperator(one))),
  };
}

/** An operator reads from its cache, so whoever gets single objects through a shared client is the test. */
export function isOfTest({ operators, shared }: Roles, { caller, verb }: Facts): boolean {
  return !operators.includes(caller.name) || (verb === 'get' && shared.includes(caller.name));
}

/** `kubectl wait` watches, too. */
function isInformer({ sort, isOfOne, caller }: KubernetesSeen): boolean {
  return sort === 'watch' && !isOfOne && !isKubectl(caller);
}

function isKubectl({ agent }: Caller): boolean {
  return agent.startsWith('kubectl');
}
