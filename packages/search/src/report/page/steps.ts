// A run as the steps that its picture has, from top to bottom.
import type { RecordedRequest } from '@corral/witness';
import { findCompetingWrite } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import type { Arrows, Dialect } from '../../runs/dialect.js';
import { dialectOf, responseOf, retryAfterError, saidOf } from '../words.js';
import { arrowsOf } from './arrows.js';

export type Step = {
  /** Milliseconds since the start of the run. */
  readonly at: number;
  /** A request has the same one in each run. */
  readonly id?: string;
  readonly text: string;
  /** What the store said to it. */
  readonly said: string;
  /** The letter of the client. */
  readonly client?: string | undefined;
  readonly arrows: Arrows;
  /** Why one looks at it. */
  readonly mark?: string;
  /** The failure hit it. */
  readonly isHit: boolean;
  /** It changes nothing: programs read, watch and renew as often as they find time. */
  readonly isRoutine: boolean;
};

/** Its end is the last step. */
export function stepsOf(run: TestRun): readonly Step[] {
  const { lengthMs } = run;
  const moments = dialectOf(run).momentsOf(run);
  const told = moments.map((one, i): Step => {
    const isHit = i === 0;
    return { ...one, ...plainly, isHit, ...(isHit && { mark: marks.hit, arrows: notThere }) };
  });
  const steps = [...told, ...requestsOf(run)].toSorted((a, b) => a.at - b.at);
  return [...steps, { ...plainly, at: lengthMs, text: endOf(run), id: endId }];
}

export const endId = 'end';
const plainly = { said: '', arrows: {}, isHit: false, isRoutine: false };
const notThere: Arrows = { cross: 'store' };
const marks = { hit: 'injected fault', again: 'retry', rival: 'applied first' };

function endOf({ code, isHung }: TestRun): string {
  return isHung ? 'the command hung and was killed' : `the command exited with ${code}`;
}

function requestsOf(run: TestRun): readonly Step[] {
  const { seen } = run;
  const stepOf = (one: RecordedRequest): Step => stepIn(one, dialectOf(run));
  const place = seen.findIndex(({ failure }) => failure !== undefined);
  const hit = seen[place];
  if (hit === undefined) return seen.map(stepOf);
  const isHeld = hit.failure === 'overtaken';
  const second = seen.indexOf(
    (isHeld ? findCompetingWrite : retryAfterError)(hit, run) as RecordedRequest,
  );
  const steps = seen.map((one, i): Step => {
    if (i === place) return { ...stepOf(one), mark: marks.hit };
    return i === second
      ? { ...stepOf(one), mark: isHeld ? marks.rival : marks.again }
      : stepOf(one);
  });
  if (!isHeld) return steps;
  // It reaches the store behind the one that came first.
  const behind = Math.max(place, second);
  return steps.toSpliced(behind + 1, 0, goingOn(hit, seen[behind]?.at ?? hit.at));
}

function goingOn(held: RecordedRequest, at: number): Step {
  const { client, text } = held;
  const arrows: Arrows = { go: 'late', back: 'whole' };
  return {
    ...plainly,
    at,
    client,
    text: `${text} is released`,
    said: responseOf(held) ?? 'no response',
    arrows,
  };
}

function stepIn(seen: RecordedRequest, dialect: Dialect): Step {
  const { at, text, name, count, client, sort, failure } = seen;
  const isDelivered = sort === 'event' && failure === undefined;
  return {
    at,
    id: `${name}#${count}`,
    text,
    said: isDelivered ? '' : failure === 'overtaken' ? 'delayed' : saidOf(seen, dialect),
    client,
    arrows: arrowsOf(seen, dialect),
    isHit: failure !== undefined,
    isRoutine: sort !== 'write' && sort !== 'event',
  };
}
