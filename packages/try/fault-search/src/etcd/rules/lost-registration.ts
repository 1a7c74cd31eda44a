// Detects a lost registration: the application kept a key alive with a lease, lost the lease, and never wrote
// the key again.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import type { MissingObservation } from '@corral/kit';
import { skipCheck } from '../../classifier/rule.js';
import type { Diagnosis, Evidence, Rule } from '../../classifier/rule.js';
import { getCallSite } from '../../runs/request-shapes.js';
import { findOrigin } from '../analysis/callers.js';
import {
  findInBaseline,
  hasSucceeded,
  observeWrittenKey,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { removesKey } from '../analysis/locks.js';
import { checkRecovery, slowRecovery } from '../analysis/recovery.js';
import { isErrorPropagated } from '../analysis/test-failure.js';

/**
 * The longest time for which Corral delays a test so that the application can reach its next lease renewal, and
 * notice that the lease has expired.
 */
const noticeMaxMs = 15_000;

export const lostRegistration: Rule = {
  name: 'lost-registration',
  check(evidence) {
    const diagnosis = diagnose(evidence, isLost);
    if (diagnosis !== undefined) return diagnosis;
    const trace = readTrace(evidence.run);
    const [missing] = listRegistrations(trace).flatMap(
      (put) => findMissingEvidence(trace, put) ?? [],
    );
    return missing && skipCheck(missing);
  },
};

/**
 * Matches if a key's lease expired, and the test ended before the application could notice. The result is often
 * `undecided`, so this rule must come after the rules that can prove another bug.
 */
export const unnoticedLostRegistration: Rule = {
  name: 'lost-registration',
  check: (evidence) =>
    diagnose(evidence, (trace, put) => !isLost(trace, put) && isLostUnnoticed(trace, put)),
};

function diagnose(evidence: Evidence, isAffected: typeof isLost): Diagnosis | undefined {
  const { run, repetitions, findProbe } = evidence;
  const trace = readTrace(run);
  const put = listRegistrations(trace).find((request) => isAffected(trace, request));
  const inBaseline = put && findInBaseline(trace, put);
  const renewal = inBaseline && findRenewals(trace.baseline, inBaseline)[0];
  if (!put || !inBaseline || !renewal) return undefined;
  const notice = findExpiryNotice(trace, put);
  const details = {
    advice:
      'When a renewal fails or the lease is gone, request a new lease and write the key again.',
    proof: [
      { request: put, label: 'registered' },
      ...(notice === undefined ? [] : [{ request: notice, label: 'never registered again' }]),
    ],
    cause: `expiry of ${getCallSite(put, run.test)}`,
  };
  const undecided = {
    ...details,
    category: 'undecided',
    message: 'A key vanished with its lease, and the test ended before it was written again.',
  } as const;
  // If the application has not noticed the expiry yet, allow it half of the TTL to do so. It only learns of an
  // expiry at its next renewal, which is due within that time.
  const isUnnoticed = !isLost(trace, put);
  const grant = findOrigin(run, put);
  const noticeMs = isUnnoticed ? (grant.ttlMs ?? Infinity) / 2 : 0;
  if (noticeMs > noticeMaxMs) return undecided;
  const recovery = checkRecovery(evidence, {
    hasRecovered: (held) => isWrittenAgain(held, put),
    recoverableAt: Math.max(notice?.at ?? 0, trace.faultEndAt + noticeMs),
    stoppedInBaselineAt: findRemoval(trace.baseline, inBaseline)?.at,
    isRunning: ({ seen }, at) => isKeptAlive({ ...trace, baseline: seen }, put, at),
  });
  const heldRun = repetitions.find(({ isHeld }) => isHeld === true);
  if (isUnnoticed && heldRun === undefined && !('next' in recovery))
    return run.code === 0 || run.result?.failure?.isHoldable === false ? undecided : undefined;

  // Find out who renews the lease, by requesting a run in which a renewal fails. If that error reaches the test,
  // the test renews the lease itself. The application is then not responsible for restoring the key.
  const fault = { name: renewal.name, count: renewal.count, kind: 'renewal-lost' } as const;
  const probe = trace.kind === 'renewal-lost' ? run : findProbe(fault);
  if (probe === undefined)
    return { ...undecided, next: { purpose: 'probe', fault, isUrgent: true } };
  if (isErrorPropagated(readTrace(probe))) return undefined;

  if (recovery.status === 'late') return run.code === 0 ? undefined : slowRecovery;
  if (recovery.status === 'unknown') return { ...undecided, next: recovery.next };
  // Leave the result undecided if the application did not learn of the expiry even in the run with a delayed test
  // (`heldRun`). The application may already have been stopped, so that run proves nothing.
  if (isUnnoticed && heldRun?.seen.some(({ answer }) => answer === 'lease is gone') !== true)
    return undecided;
  const message =
    'The application lost the lease that kept its key alive, and never wrote the key again.';
  return {
    ...details,
    category: run.code === 0 ? 'to-review' : 'finding',
    message,
    errorSources: [grant],
  };
}

function listRegistrations(trace: FaultTrace): readonly EtcdRequestRecord[] {
  return trace.requests.filter(
    (request) =>
      isRegistration(trace, request) &&
      !isReplacedBeforeFault(trace, request) &&
      findOrigin(trace.run, request).caller?.isTest !== true,
  );
}

/** Whether the baseline run still renews the key's lease at the given time. A renewal is due within half of the TTL. */
function isKeptAlive(trace: FaultTrace, put: EtcdRequestRecord, at: number): boolean {
  const usual = findInBaseline(trace, put);
  if (usual === undefined || (findRemoval(trace.baseline, usual)?.respondedAt ?? Infinity) < at)
    return false;
  const { ttlMs = 0 } = findOrigin(trace.run, put);
  return findRenewals(trace.baseline, usual).some((renewal) => renewal.at >= at - ttlMs / 2);
}

/**
 * Whether the request registers a key with a lease before the fault. Only an unconditional put counts. A
 * conditional put acquires a lock, and the application is allowed to give up a lock.
 */
function isRegistration(
  { faultStartAt }: FaultTrace,
  { at, name, writes = [] }: EtcdRequestRecord,
): boolean {
  return at < faultStartAt && /^(Put |Txn: put )/.test(name) && writes[0]?.lease !== undefined;
}

function isReplacedBeforeFault(
  { requests, faultStartAt }: FaultTrace,
  put: EtcdRequestRecord,
): boolean {
  return requests.some(
    ({ at, wrote = [] }) =>
      at > put.at &&
      at < faultStartAt &&
      wrote.some(({ from }) => from === put.writes?.[0]?.keys.from),
  );
}

function isLost(trace: FaultTrace, put: EtcdRequestRecord): boolean {
  if (isWrittenAgain(trace, put) || trace.effect === 'interleaving') return false;
  const notice = findExpiryNotice(trace, put);
  if (notice !== undefined) return (findRemoval(trace.requests, put)?.at ?? Infinity) > notice.at;
  // etcd has not reported an expiry, so count the key as lost if it is missing at the end and the application has
  // stopped renewing its lease. A missing key alone is not enough, because many tests end by deleting all keys.
  const stored = observeWrittenKey(trace.run, put);
  return stored.kind === 'present' && stored.value.length === 0 && isAbandoned(trace, put);
}

/**
 * Returns the reason why the key's final state is unknown, if `isLost` needs that state to decide. Otherwise,
 * returns undefined.
 */
function findMissingEvidence(
  trace: FaultTrace,
  put: EtcdRequestRecord,
): MissingObservation | undefined {
  const stored = observeWrittenKey(trace.run, put);
  const needsFinalState =
    !isWrittenAgain(trace, put) &&
    trace.effect !== 'interleaving' &&
    findExpiryNotice(trace, put) === undefined &&
    isAbandoned(trace, put);
  return needsFinalState && stored.kind === 'missing' ? stored : undefined;
}

/**
 * Whether the application has stopped renewing the key's lease, without removing the key. This does not apply to an
 * injected expiry (`lease-loss`), which the application cannot notice before its next renewal.
 */
function isAbandoned(trace: FaultTrace, put: EtcdRequestRecord): boolean {
  const { run, requests, effect } = trace;
  const removedAt = findRemoval(requests, put)?.at ?? Infinity;
  const isRemoved = removedAt <= trace.testEndAt || (run.code === 0 && removedAt < Infinity);
  const isRenewed = findRenewals(trace.later, put).some(hasSucceeded);
  return effect !== 'lease-loss' && !isRemoved && !isRenewed && isRenewedLessOften(trace, put);
}

/**
 * Whether the test ended before the application could notice that its lease had expired. The application
 * would only have noticed at its next renewal.
 */
function isLostUnnoticed(trace: FaultTrace, put: EtcdRequestRecord): boolean {
  const { requests, effect, faultStartAt } = trace;
  const wasRegistered = (findRemoval(requests, put)?.at ?? Infinity) > faultStartAt;
  return effect === 'lease-loss' && wasRegistered && !isWrittenAgain(trace, put);
}

function isRenewedLessOften(trace: FaultTrace, put: EtcdRequestRecord): boolean {
  const inBaseline = findInBaseline(trace, put);
  const usualCount = inBaseline === undefined ? 0 : findRenewals(trace.baseline, inBaseline).length;
  return findRenewals(trace.requests, put).filter(hasSucceeded).length < usualCount;
}

function isWrittenAgain({ later }: FaultTrace, put: EtcdRequestRecord): boolean {
  return later.some((request) => request.name === put.name && hasSucceeded(request));
}

function findRenewals(
  requests: readonly EtcdRequestRecord[],
  put: EtcdRequestRecord,
): readonly EtcdRequestRecord[] {
  return requests.filter(
    ({ sort, lease }) => sort === 'renewal' && lease === put.writes?.[0]?.lease,
  );
}

function findExpiryNotice(
  { requests }: FaultTrace,
  put: EtcdRequestRecord,
): EtcdRequestRecord | undefined {
  return findRenewals(requests, put).find(({ answer }) => answer === 'lease is gone');
}

function findRemoval(
  requests: readonly EtcdRequestRecord[],
  put: EtcdRequestRecord,
): EtcdRequestRecord | undefined {
  const [write] = put.writes ?? [];
  return write && requests.find((request) => request.at > put.at && removesKey(request, write));
}
