// Selects and formats the requests that show how a fault led to a problem.
import { haveCommonKeys } from '@corral/fault-proxy';
import type { RecordedRequest } from '@corral/fault-proxy';
import type { Proof } from '../classifier/outcome.js';
import type { TraceEvent } from '../runs/protocol-wording.js';
import { findCompetingWrite, findFaultedRequest, findRetry } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { describeResponse, getProtocolWording } from './wording.js';

/** How many rows to show before and after the faulted request. Rows that a rule cites are always shown as well. */
type TraceSize = { readonly before: number; readonly after: number };

const fullTrace: TraceSize = { before: 3, after: 8 };
export const shortTrace: TraceSize = { before: 1, after: 3 };

export const faultLabel = 'injected fault';

/** One row of a printed trace. It stands for `count` consecutive requests that look the same. */
type Row = { readonly first: RecordedRequest; last: RecordedRequest; count: number };

export function formatTrace(
  run: TestRun,
  proof: readonly Proof[] = [],
  size = fullTrace,
): readonly string[] {
  const faulted = findFaultedRequest(run);
  const labels = labelRequests(run, proof);
  const rows = mergeRepeats(run.seen, labels);
  const followUp = findFollowUp(run);
  const followUpLabel = faulted?.failure === 'overtaken' ? 'concurrent request' : 'retry';
  const nearby = selectNearbyRows(rows, run, size);
  const selected = rows.filter((row) => nearby.has(row) || labels.has(row.first));
  const hasSeveralClients = new Set(run.seen.map(({ client }) => client)).size > 1;
  const senderWidth = Math.max(0, ...selected.map(({ first }) => getSender(first).length));
  const requests = selected.map((row, i) => {
    const { first, last, count } = row;
    const hasGap = i > 0 && rows[rows.indexOf(row) - 1] !== selected[i - 1];
    const sender = hasSeveralClients ? `${getSender(first).padEnd(senderWidth)}  ` : '';
    const repeats = count === 1 ? '' : `, ${count} times, last at ${Math.round(last.at)} ms`;
    const text = `${sender}${first.text}   ${describeResponse(first, run)}${repeats}`;
    const label = labels.get(first) ?? (first === followUp ? followUpLabel : undefined);
    const line = formatLine({ at: first.at, text }, label);
    return { at: first.at, lines: hasGap ? ['…'.padStart(10), line] : [line] };
  });
  const phases = listTestEvents(run).map((event) => ({ at: event.at, lines: [formatLine(event)] }));
  const faultEvents = getProtocolWording(run)
    .listFaultEvents(run)
    .map((event, i) => ({
      at: event.at,
      lines: [formatLine(event, i === 0 ? faultLabel : undefined)],
    }));
  return [...faultEvents, ...phases, ...requests]
    .sort((a, b) => a.at - b.at)
    .flatMap(({ lines }) => lines);
}

/** Returns the labels to print next to requests: one for the faulted request, and one for each request in `proof`. */
export function labelRequests(
  run: TestRun,
  proof: readonly Proof[],
): ReadonlyMap<RecordedRequest, string> {
  const faulted = findFaultedRequest(run);
  const labels = new Map(faulted && [[faulted, faultLabel]]);
  for (const { request, label } of proof) {
    const previous = labels.get(request);
    labels.set(
      request,
      previous === undefined || previous === label ? label : `${previous}; ${label}`,
    );
  }
  return labels;
}

/** Returns the write that overtook the faulted request, or else the retry of the faulted request. */
export function findFollowUp(run: TestRun): RecordedRequest | undefined {
  const faulted = findFaultedRequest(run);
  if (faulted?.failure === undefined || faulted.sort === 'event') return undefined;
  if (faulted.failure === 'overtaken') return findCompetingWrite(faulted, run);
  const { arrows = {} } = getProtocolWording(run).describeFault(faulted.failure, faulted) ?? {};
  const isError = faulted.answer === undefined || /^(refused: |[45]\d\d )/.test(faulted.answer);
  // Only look for a retry if the request failed. Some faults let the request succeed, and an identical later
  // request is then not a retry.
  const hasFailed = isError || arrows.request === 'broken' || arrows.response === 'broken';
  return hasFailed ? findRetry(faulted, run) : undefined;
}

/** Explains the parts of a trace that are not self-explanatory. */
export function explainNotation(run: TestRun): readonly string[] {
  const senders = new Set(run.seen.map(getSender));
  const hasLetters = senders.size > 1 && [...senders].some((sender) => /^[A-Z]/.test(sender));
  const [comparison, field] =
    /has the same (value|lease)/.exec(findFaultedRequest(run)?.name ?? '') ?? [];
  return [
    ...(hasLetters ? ['Each letter stands for one client.'] : []),
    ...(comparison === undefined
      ? []
      : [`"${comparison}" means that the key's ${field} equals the one that the request expects.`]),
  ];
}

function mergeRepeats(
  requests: readonly RecordedRequest[],
  labels: ReadonlyMap<RecordedRequest, string>,
): readonly Row[] {
  const fields = ['text', 'client', 'answer', 'failure'] as const;
  const rows: Row[] = [];
  for (const request of requests) {
    const row = rows.at(-1);
    if (row && !labels.has(request) && fields.every((key) => row.last[key] === request[key])) {
      row.last = request;
      row.count += 1;
    } else rows.push({ first: request, last: request, count: 1 });
  }
  return rows;
}

/**
 * Selects the rows to show around the faulted request. It prefers rows that use the same keys as that request, and
 * then the nearest rows. Routine requests and the test's cleanup only fill the remaining space.
 */
function selectNearbyRows(rows: readonly Row[], run: TestRun, size: TraceSize): ReadonlySet<Row> {
  const faulted = findFaultedRequest(run);
  const followUp = findFollowUp(run);
  const wording = getProtocolWording(run);
  const cleanupAt = listTestEvents(run).find(({ text }) => text === '[clean-up]')?.at ?? Infinity;
  const isLaterCleanup = ({ at }: RecordedRequest): boolean =>
    at > cleanupAt && cleanupAt > (faulted?.at ?? 0);
  const isImportant = ({ first }: Row): boolean =>
    first === followUp || (wording.isRoutine?.(first) !== true && !isLaterCleanup(first));
  const isRelated = ({ first }: Row): boolean =>
    faulted !== undefined && haveCommonKeys(listKeys(first), listKeys(faulted));
  const select = (candidates: readonly Row[], count: number): readonly Row[] => {
    const important = candidates.filter(isImportant);
    return [...new Set([...important.filter(isRelated), ...important, ...candidates])].slice(
      0,
      count,
    );
  };
  const index = rows.findIndex(({ first }) => first === faulted);
  return new Set([
    ...select(rows.slice(0, Math.max(0, index)).reverse(), size.before),
    ...select(rows.slice(index + 1), size.after),
  ]);
}

/** Returns the test's failure and the starts of its phases, if its runner reports their times. */
function listTestEvents({ result, from: startTime }: TestRun): readonly TraceEvent[] {
  const phases = (result?.phases ?? []).map(({ phase, at }) => ({ at, text: `[${phase}]` }));
  const failedAt = result?.failure?.at;
  const failure = failedAt === undefined ? [] : [{ at: failedAt, text: 'the test fails' }];
  return [...failure, ...phases].map(({ at, text }) => ({ at: at - startTime, text }));
}

/** Returns the name to show for the request's sender. Only requests to Kubernetes may have the field `sender`. */
function getSender(request: RecordedRequest & { readonly sender?: string }): string {
  return request.isSpared === true ? 'test' : (request.sender ?? request.client ?? '?');
}

function listKeys({
  keys = [],
  wrote = [],
}: RecordedRequest): NonNullable<RecordedRequest['keys']> {
  return [...keys, ...wrote];
}

function formatLine({ at, text }: TraceEvent, label?: string): string {
  return `${`${Math.round(at)} ms`.padStart(10)}  ${text}${label === undefined ? '' : `  <- ${label}`}`;
}
