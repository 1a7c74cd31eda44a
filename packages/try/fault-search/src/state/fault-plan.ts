// Plans the faults of one test from its baseline runs.
import { applyVocabulary } from '@corral/fault-proxy';
import type { KeyVocabulary, RequestFault } from '@corral/fault-proxy';
import type { Test } from '../runners/runner.js';
import { formatFaultId } from '../runs/fault-id.js';
import {
  generalizeName,
  getOperation,
  getRequestShape,
  inferVocabulary,
} from '../runs/request-shapes.js';
import type { TestRun } from '../runs/test-run.js';
import type { FaultSelection } from './protocol.js';
import type { NamingContext, PlannedFault } from './run-log.js';
import type { SearchSettings } from './settings.js';
import type { GeneralizedTrace } from './shared-requests.js';

/**
 * The difference in priority between consecutive faults of `--only`. It is large enough that the scheduler always
 * tries them in the given order.
 */
const selectedFaultTierStep = 100;

export type FaultPlan = {
  readonly faults: readonly PlannedFault[];
  readonly selection: FaultSelection;
  readonly trace: GeneralizedTrace;
  readonly context: NamingContext;
};

/** Plans the faults to try in a test. Returns undefined until the test has passed once without a fault. */
export function planFaults(
  test: Test | undefined,
  baselines: readonly TestRun[],
  { protocol, only, ownsFault }: SearchSettings,
): FaultPlan | undefined {
  const passed = baselines.filter(({ code }) => code === 0);
  const lastPassed = passed.at(-1);
  if (lastPassed === undefined) return undefined;
  const vocabulary = chooseVocabulary(baselines, only);
  const requests = applyVocabulary(vocabulary, lastPassed.seen);
  const selection = protocol.choose(passed, vocabulary);
  const context: NamingContext = {
    vocabulary,
    baseline: { ...lastPassed, seen: requests, baseline: undefined },
    isTestRequest: selection.spares,
  };
  const plan = (faults: readonly RequestFault[], priority: PlannedFault['priority']) =>
    faults.map((fault, i): PlannedFault => {
      const { name, count, kind } = fault;
      const request = requests.find((other) => other.name === name && other.count === count);
      const shape = (request && protocol.shapeOf?.(request)) ?? getRequestShape(name, test?.id);
      const errorClass = selection.getErrorClass?.(fault, request);
      return {
        fault,
        priority,
        tier:
          only.length > 0 ? i * selectedFaultTierStep : (selection.tierOf?.(fault, request) ?? i),
        request,
        key: `${kind} ${generalizeName(name, test?.id)}`,
        shape: `${kind} ${shape}`,
        errorClass:
          errorClass === undefined
            ? undefined
            : {
                byShape: `${errorClass} ${shape}`,
                byOperation: `${errorClass} ${request ? getOperation(request) : ''}`,
              },
        context,
      };
    });
  const trace = requests.map((request) => ({
    request,
    name: generalizeName(request.name, test?.id),
  }));
  if (only.length > 0) {
    // A fault ID from `--only` does not say how long an `overtaken` fault waits for the competing request. To get
    // that delay, look up the fault with the same ID in `selection.races`.
    const withDelay = (fault: RequestFault): RequestFault =>
      selection.races.find((race) => formatFaultId(race) === formatFaultId(fault)) ?? fault;
    return { faults: plan(only.map(withDelay), 'primary'), selection, trace, context };
  }
  const isFlaky = passed.length < baselines.length;
  const faults = isFlaky
    ? plan(selection.races, 'primary')
    : [...plan(selection.cases, 'primary'), ...plan(selection.similar, 'similar')];
  const isWanted = ({ fault }: PlannedFault): boolean =>
    requests.length > 0 && (ownsFault?.(test, fault) ?? true);
  return { faults: faults.filter(isWanted), selection, trace, context };
}

/**
 * Returns the vocabulary, which decides which parts of keys appear in request names. With `--only`, it prefers a
 * vocabulary that produces the request names given by the user. Those names come from an earlier search, which may
 * have learned its vocabulary from fewer baseline runs.
 */
function chooseVocabulary(
  baselines: readonly TestRun[],
  only: readonly RequestFault[],
): KeyVocabulary {
  const namesAllFaults = (vocabulary: KeyVocabulary): boolean => {
    const requests = baselines.flatMap(({ seen }) => applyVocabulary(vocabulary, seen));
    return only.every(({ name }) => name === '' || requests.some((other) => other.name === name));
  };
  const candidates =
    only.length === 0 ? [] : baselines.map((_, i) => inferVocabulary(baselines.slice(0, i + 1)));
  return candidates.findLast(namesAllFaults) ?? inferVocabulary(baselines);
}
