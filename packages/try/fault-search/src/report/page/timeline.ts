// Converts a run into the entries of its sequence diagram, from top to bottom.
import type { RecordedRequest } from '@corral/fault-proxy';
import type { Proof } from '../../classifier/outcome.js';
import type { Arrows } from '../../runs/protocol-wording.js';
import { findFaultedRequest } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import { faultLabel, findFollowUp, labelRequests } from '../trace.js';
import { describeResponse, getProtocolWording } from '../wording.js';

/** A request with its response, or another event of the run. */
export type Entry = {
  /** Milliseconds since the start of the run. */
  readonly at: number;
  /** Identifies a request across runs. */
  readonly id?: string;
  readonly text: string;
  readonly response: string;
  /** The letter that identifies the client in the diagram, such as `A`. */
  readonly client?: string | undefined;
  readonly arrows: Arrows;
  /** A note that highlights the entry, such as `retry`. */
  readonly label?: string | undefined;
  readonly isFaulted: boolean;
  /** Whether the request is a read, a watch or a lease renewal. The number of these varies with timing. */
  readonly isRoutine: boolean;
};

/** The ID of the last entry, which says how the run ended. */
export const endId = 'end';

const defaults = { response: '', arrows: {}, isFaulted: false, isRoutine: false };

export function buildTimeline(run: TestRun, proof: readonly Proof[] = []): readonly Entry[] {
  const fault = { isFaulted: true, label: faultLabel, arrows: { cross: 'store' } } as const;
  const events = getProtocolWording(run)
    .listFaultEvents(run)
    .map((event, i): Entry => ({ ...event, ...defaults, ...(i === 0 && fault) }));
  const text = `the command ${run.isHung ? 'hung and was killed' : `exited with ${run.code}`}`;
  return [
    ...[...events, ...listRequestEntries(run, proof)].sort((a, b) => a.at - b.at),
    { ...defaults, at: run.lengthMs, text, id: endId },
  ];
}

function listRequestEntries(run: TestRun, proof: readonly Proof[]): readonly Entry[] {
  const faulted = findFaultedRequest(run);
  const isOvertaken = faulted?.failure === 'overtaken';
  const labels = labelRequests(run, proof);
  const followUp = findFollowUp(run);
  const followUpLabel = isOvertaken ? 'applied first' : 'retry';
  const entries = run.seen.map((request) => ({
    ...toEntry(request, run),
    label: labels.get(request) ?? (request === followUp ? followUpLabel : undefined),
  }));
  if (!isOvertaken) return entries;
  // An `overtaken` fault delays a request until another one has passed it. Add an entry for the moment when the
  // delayed request finally reaches the store.
  const { failure: _, ...delayed } = faulted;
  const predecessor = followUp ?? faulted;
  const release: Entry = {
    ...defaults,
    at: predecessor.at,
    client: delayed.client,
    text: `${delayed.text} is released`,
    response: describeResponse(delayed, run),
    arrows: { request: 'late', response: 'whole' },
  };
  const index = run.seen.indexOf(predecessor) + 1;
  return [...entries.slice(0, index), release, ...entries.slice(index)];
}

function toEntry(request: RecordedRequest, run: TestRun): Entry {
  const { at, text, name, count, client, sort: type, failure: fault } = request;
  const isDeliveredEvent = type === 'event' && fault === undefined;
  const response = fault === 'overtaken' ? 'delayed' : describeResponse(request, run);
  return {
    at,
    id: `${name}#${count}`,
    text,
    response: isDeliveredEvent ? '' : response,
    client,
    arrows: selectArrows(request, run),
    isFaulted: fault !== undefined,
    isRoutine: type !== 'write' && type !== 'event',
  };
}

function selectArrows(request: RecordedRequest, run: TestRun): Arrows {
  const { failure: fault, sort: type, answer } = request;
  const overrides = (fault && getProtocolWording(run).describeFault(fault, request)?.arrows) ?? {};
  if (type === 'event')
    return { response: answer === undefined ? 'broken' : 'whole', ...overrides };
  // Leave out the response arrow if no response was recorded, or if the fault kept the request from reaching the
  // store (`overrides.request`).
  const hasResponse = answer !== undefined && overrides.request === undefined;
  return { request: 'whole', ...(hasResponse && { response: 'whole' }), ...overrides };
}
