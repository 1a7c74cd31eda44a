// Describes the faults of a Kubernetes API server, and gives advice that fits the faulted request.
import type { RequestFaultKind } from '@corral/fault-proxy';
import type { FaultWording, ProtocolWording } from '../runs/protocol-wording.js';
import type { TestRun } from '../runs/test-run.js';
import { findFaultedCall } from './analysis/timeline.js';

const requeue =
  'Return the error so that the object is requeued, and make reconciliation idempotent.';
const resumeUnfinishedWork =
  'Make each reconciliation read the current state and complete any work that an earlier one left unfinished.';

const directCallNote =
  'The test calls Reconcile directly. Corral calls it again when a manager would, so a regression test must do that too.';

const faultWordings: Readonly<Record<RequestFaultKind<'kubernetes'>, FaultWording>> = {
  'answer-lost': {
    label: 'response lost',
    description:
      'The response to this request was lost after the API server had applied the request:',
    advice: requeue,
    arrows: { response: 'broken' },
  },
  refused: {
    label: 'refused',
    description: 'The API server responded to this request with 503, and did not apply it:',
    advice: requeue,
    advisesRetry: true,
    arrows: { request: 'broken' },
  },
  throttled: {
    label: 'throttled',
    description: 'The API server responded to this request with 429, and did not apply it:',
    advice: 'Retry after the time in Retry-After.',
    arrows: { request: 'broken' },
  },
  conflict: {
    label: 'conflict',
    description: 'Another client changed an annotation of the object just before this request:',
    advice: requeue,
  },
  overtaken: {
    label: 'overtaken',
    description: 'While this request was in flight, another client wrote the same object:',
    advice: 'Send the resourceVersion that you read, and start over after a conflict.',
    arrows: { request: 'held' },
  },
  'stale-cache': {
    label: 'stale cache',
    description:
      "The operator's cache was stale: after this write, watch events for its kind were delayed by 500 ms:",
    advice:
      'Do not assume that the cache contains your last write. Derive object names from their owner, so that the API server rejects a duplicate.',
  },
  'watch-ended': {
    label: 'watch closed',
    description: 'The watch was closed before this event was delivered:',
    advice: 'Resume the watch from the last resourceVersion.',
    arrows: { response: 'broken' },
  },
  'watch-expired': {
    label: 'watch expired',
    description:
      'The watch was closed before this event was delivered, and could not be resumed (410):',
    advice:
      'List again, and reconcile from the current state, including deleted objects, instead of from individual events.',
    arrows: { response: 'broken' },
  },
  restarted: {
    label: 'API server restarted',
    description: 'The API server was unavailable for 2 s, starting with this request:',
    advice: 'Retry requests and watches with backoff.',
    arrows: { request: 'broken', cross: 'store' },
  },
  'killed-before': {
    label: 'process killed before the request arrived',
    description: 'The process that sent this request was killed before the API server received it:',
    advice: resumeUnfinishedWork,
    arrows: { request: 'broken', cross: 'client' },
  },
  'killed-after': {
    label: 'process killed afterwards',
    description:
      'The process that sent this request was killed after the API server had applied it:',
    advice: resumeUnfinishedWork,
    arrows: { response: 'broken', cross: 'client' },
  },
};

/** The advice for a lost response, by the verb that starts the request's name. */
const adviceByVerb: Readonly<Partial<Record<string, string>>> = {
  create: 'Derive the names of objects from their owner, and treat AlreadyExists as success.',
  delete: 'Treat NotFound as success: the first attempt may have deleted the object.',
};

export const kubernetesWording: ProtocolWording = {
  serverName: 'Server',
  hasTestLibrary: false,
  describeFault(kind, request) {
    const wording = (faultWordings as Partial<Record<RequestFaultKind, FaultWording>>)[kind];
    if (wording === undefined || kind !== 'answer-lost') return wording;
    // Extract the verb from a name such as `create pod`. Subresources, as in `create eviction of pod a`, are not
    // matched. They get the general advice, because `adviceByVerb` only fits whole objects.
    const [, verb = ''] = /^(\w+) (?!\w+ of )/.exec(request?.name ?? '') ?? [];
    return { ...wording, advice: adviceByVerb[verb] ?? wording.advice };
  },
  explainTrace: (run) => [
    ...explainTrace(run),
    ...(findFaultedCall(run) === undefined ? [] : [directCallNote]),
  ],
  toNamePattern: (name) => name,
  listFaultEvents: () => [],
  // Successful reads are routine, because each reconciliation repeats them.
  isRoutine: ({ sort, answer }) => sort === 'read' && (answer === 'found' || answer === 'listed'),
};

function explainTrace({ seen: requests }: TestRun): readonly string[] {
  const index = requests.findIndex(({ failure }) => failure !== undefined);
  const faulted = requests[index];
  if (faulted?.sort !== 'write' || faulted.failure?.startsWith('killed-') === true) return [];
  const laterWrites = requests
    .slice(index + 1)
    .filter(({ sort, isSpared }) => sort === 'write' && isSpared !== true);
  if (laterWrites.length === 0 && (faulted.wrote ?? []).length === 0) {
    return ['The write was not applied, and the operator sent no further writes.'];
  }
  const hasDuplicate = laterWrites.some(
    ({ text, answer }) => text === faulted.text && answer === 'created',
  );
  return faulted.answer === 'created' && hasDuplicate
    ? ['This request created an object, and a later request created a second one.']
    : [];
}
