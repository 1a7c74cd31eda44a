// Describes the faults of etcd, and gives advice that fits the faulted request.
import { conditionUnmet } from '@corral/fault-proxy';
import type { RequestFaultKind, RecordedRequest } from '@corral/fault-proxy';
import type { FaultWording, ProtocolWording } from '../runs/protocol-wording.js';
import { findFaultedRequest, findRetry } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { explainLateStart, listLateStartEvents } from './late-start.js';

const keepRetrying = 'Retry with backoff until your own deadline expires.';
const reopenWatch = 'Open the watch again, from the same revision.';
const useOneTransaction =
  'Put related writes in one transaction, and attach a lease to keys that must not outlive the process.';

const faultWordings: Readonly<Record<RequestFaultKind<'etcd'>, FaultWording>> = {
  'answer-lost': {
    label: 'response lost',
    description: 'The response to this request was lost after etcd had applied the request:',
    advice:
      'Make the write idempotent: store a request ID with it, and check for that ID after an error or a failed condition. Note that some clients retry automatically.',
    arrows: { response: 'broken' },
  },
  refused: {
    label: 'refused',
    description: 'This request failed, and etcd did not apply it:',
    advice: 'Retry the request in your application, or return the error.',
    advisesRetry: true,
    arrows: { request: 'broken' },
  },
  'lease-expired': {
    label: 'lease expired',
    description: "The application's leases expired just before this request:",
    advice:
      'Make each write conditional on the key that holds your lease, and start over with a new lease if that key is gone.',
  },
  'watch-ended': {
    label: 'watch closed',
    description: 'The watch was closed before this event was delivered:',
    advice: 'Resume the watch from the revision after the last event that you received.',
    arrows: { response: 'broken' },
  },
  'renewal-lost': {
    label: 'renewal lost',
    description: 'The keep-alive stream was closed during this lease renewal:',
    advice: 'Open a new keep-alive stream and renew again, or request a new lease.',
    arrows: { response: 'broken' },
  },
  'watch-compacted': {
    label: 'watch compacted',
    description:
      'The watch was closed before this event was delivered, and the event was compacted away:',
    advice: 'Read the current state again, and watch from the revision of that read.',
    arrows: { response: 'broken' },
  },
  'leader-killed': {
    label: 'leader killed',
    description: 'The leader was killed when this request arrived, and stayed down:',
    advice: 'Configure the client with the endpoints of all members, and retry.',
    arrows: { cross: 'store' },
  },
  'no-leader': {
    label: 'no leader',
    description: 'The cluster had no leader for 2 s, starting with this request:',
    advice: keepRetrying,
    advisesRetry: true,
  },
  unavailable: {
    label: 'unavailable',
    description: 'All members were unavailable for 2 s, starting with this request:',
    advice: keepRetrying,
    advisesRetry: true,
    arrows: { request: 'broken', cross: 'store' },
  },
  overtaken: {
    label: 'overtaken',
    description: 'While this request was in flight, another client used the same key:',
    advice: 'Write in a transaction that checks that the key has not changed since you read it.',
    arrows: { request: 'held' },
  },
  'killed-before': {
    label: 'process killed before the request arrived',
    description: 'The process that sent this request was killed before etcd received it:',
    advice: useOneTransaction,
    arrows: { request: 'broken', cross: 'client' },
  },
  'killed-after': {
    label: 'process killed afterwards',
    description: 'The process that sent this request was killed after etcd had applied it:',
    advice: useOneTransaction,
    arrows: { response: 'broken', cross: 'client' },
  },
  'late-start': {
    label: 'late start',
    description: 'etcd started 2 s after the first connection attempt.',
    advice: keepRetrying,
  },
};

export const etcdWording: ProtocolWording = {
  serverName: 'etcd',
  testRequestHint:
    'If this request comes from the test code, send it to CORRAL_DIRECT_ENDPOINTS, where no faults are injected.',
  hasTestLibrary: true,
  describeFault(kind, request) {
    const wording = (faultWordings as Partial<Record<RequestFaultKind, FaultWording>>)[kind];
    return wording && { ...wording, ...(request && getRequestOverrides(kind, request)) };
  },
  toNamePattern,
  explainTrace,
  listFaultEvents: (run) => (run.failure?.kind === 'late-start' ? listLateStartEvents(run) : []),
};

/** Returns the texts that must be replaced for this request. The default texts assume that the request is a write. */
function getRequestOverrides(
  kind: RequestFaultKind,
  request: RecordedRequest,
): Partial<FaultWording> {
  const { sort: type, answer = '' } = request;
  if (kind === 'answer-lost') return getLostResponseOverrides(request);
  if (kind === 'overtaken' && type === 'watch') {
    return {
      description: 'While this watch was in flight, another request wrote one of its keys:',
      advice: 'Watch from the revision after the one that you read.',
    };
  }
  if (kind === 'refused' && type === 'watch') return { advice: reopenWatch };
  if (kind === 'lease-expired' && (type !== 'write' || answer.includes('lease not found'))) {
    return {
      advice:
        'When a lease is lost, stop relying on its keys. Request a new lease, and create the keys again.',
    };
  }
  return {};
}

function getLostResponseOverrides({ sort: type, name }: RecordedRequest): Partial<FaultWording> {
  const retry = (advice: string): Partial<FaultWording> => ({ advice, advisesRetry: true });
  const description = 'The response to this request was lost:';
  if (type === 'read') return { description, ...retry('Retry the read.') };
  if (type === 'watch') return { description, ...retry(reopenWatch) };
  if (name === 'LeaseGrant')
    return retry('Request another lease. The first one will expire unused.');
  if (/^(Delete|DELETE|LeaseRevoke)\b/.test(name)) {
    return {
      advice: 'Retry, and treat "not found" as success: the first attempt may have removed it.',
    };
  }
  if (name.startsWith('Lease')) return retry('Retry the request before the lease expires.');
  if (name.startsWith('Put ')) {
    return {
      advice:
        'Assume that the put may have been applied. Retry it with the same key and value, and do not repeat the work that computed them.',
    };
  }
  return {};
}

function explainTrace(run: TestRun): readonly string[] {
  if (run.failure?.kind === 'late-start') return explainLateStart(run);
  const faulted = run.seen.filter(({ failure }) => failure !== undefined);
  const [first] = faulted;
  const last = run.seen.at(-1);
  if (first === undefined || last === undefined) return [];
  if (first.failure === 'answer-lost' && findRetry(first, run)?.answer === conditionUnmet) {
    return [
      'The condition of the retry failed because the first attempt had already been applied.',
    ];
  }
  if (first.failure === 'leader-killed' && last === first) {
    return ['After that, the application sent no request to another member.'];
  }
  if (faulted.length > 1 && last === faulted.at(-1)) {
    const seconds = ((last.at - first.at) / 1000).toFixed(1);
    return [`The application sent ${faulted.length} requests within ${seconds} s, and gave up.`];
  }
  return [];
}

/**
 * Turns a request name into a pattern that still matches after the bug is fixed. A fix usually changes a
 * transaction's condition but not its last key, so the pattern is `Txn: *KEY`.
 */
function toNamePattern(name: string, run: TestRun): string {
  const [, key] = /^Txn: .* ([^\s*]+)$/.exec(name) ?? [];
  const faulted = findFaultedRequest(run);
  if (key === undefined || faulted === undefined) return name;
  const isAmbiguous = run.seen
    .slice(0, run.seen.indexOf(faulted))
    .some(({ name: other }) => other !== name && other.startsWith('Txn: ') && other.endsWith(key));
  return isAmbiguous ? name : `Txn: *${key}`;
}
