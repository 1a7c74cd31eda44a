// The requests that tell how a failure did harm, with the client that sent each.
import { haveCommonKeys } from '@corral/witness';
import type { RecordedRequest } from '@corral/witness';
import { findCompetingWrite } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { dialectOf, retryAfterError, saidOf } from './words.js';

const before = 3;
const after = 8;

/** The same again and again. */
type Row = { readonly first: RecordedRequest; last: RecordedRequest; times: number };

type Line = { readonly at: number; readonly text: string };

export function traceOf(shown: TestRun): string {
  const { seen, failure } = shown;
  const hit = seen.find((one) => one.failure !== undefined);
  const isHeld = failure?.kind === 'overtaken';
  const second = hit && (isHeld ? findCompetingWrite : retryAfterError)(hit, shown);
  const secondMark = isHeld ? '  <- concurrent request' : '  <- retry';
  const dialect = dialectOf(shown);
  const cleanUpAt = marksOf(shown).find(({ text }) => text === '[clean-up]')?.at ?? Infinity;
  const isMinor = (one: RecordedRequest): boolean =>
    one !== second &&
    (dialect.isRoutine?.(one) === true || (one.at > cleanUpAt && cleanUpAt > (hit?.at ?? 0)));
  const rows = rowsOf(seen, hit);
  const chosen = chosenOf(rows, hit, isMinor);
  const hasClients = new Set(seen.map(({ client }) => client)).size > 1;
  const width = Math.max(0, ...chosen.map((at) => senderOf((rows[at] as Row).first).length));
  const told = dialect.momentsOf(shown).map((one, i) => {
    return lineOf(one.at, `${one.text}${i === 0 ? '  <- injected fault' : ''}`);
  });
  const requests = chosen.map((at, i): Line => {
    const { first, last, times } = rows[at] as Row;
    const gap = i > 0 && at > (chosen[i - 1] ?? 0) + 1 ? `${'…'.padStart(10)}\n` : '';
    const client = hasClients ? `${senderOf(first).padEnd(width)}  ` : '';
    const more = times === 1 ? '' : `, ${times} times, last at ${Math.round(last.at)} ms`;
    const mark = first === hit ? '  <- injected fault' : first === second ? secondMark : '';
    const text = `${client}${first.text}   ${saidOf(first, dialect)}${more}${mark}`;
    return { at: first.at, text: gap + lineOf(first.at, text) };
  });
  const marks = marksOf(shown).map(({ at, text }) => ({ at, text: lineOf(at, text) }));
  const lines = [...marks, ...requests].toSorted((a, b) => a.at - b.at);
  return [...told, ...lines.map(({ text }) => text)].join('');
}

/** The phases of the test and its failure, where its runner tells their times. */
function marksOf({ result, from }: TestRun): readonly Line[] {
  const phases = (result?.phases ?? []).map(({ phase, at }) => ({ at, text: `[${phase}]` }));
  const failedAt = result?.failure?.at;
  const failure = failedAt === undefined ? [] : [{ at: failedAt, text: 'the test fails' }];
  return [...failure, ...phases].map(({ at, text }) => ({ at: at - from, text }));
}

/** Explains the parts of a trace that do not explain themselves. */
export function legendOf({ seen }: TestRun): readonly string[] {
  const senders = new Set(seen.map(senderOf));
  const hasLetters = senders.size > 1 && [...senders].some((one) => /^[A-Z]/.test(one));
  const hit = seen.find(({ failure }) => failure !== undefined);
  const [comparison, field] = /has the same (value|lease)/.exec(hit?.name ?? '') ?? [];
  return [
    ...(hasLetters ? ['Each letter stands for one client.'] : []),
    ...(comparison === undefined
      ? []
      : [`"${comparison}" means that the key's ${field} equals the one that the request expects.`]),
  ];
}

function senderOf(request: RecordedRequest): string {
  const {
    client = '?',
    isSpared,
    sender,
  } = request as RecordedRequest & { readonly sender?: string };
  return isSpared === true ? 'test' : (sender ?? client);
}

function rowsOf(
  seen: readonly RecordedRequest[],
  hit: RecordedRequest | undefined,
): readonly Row[] {
  const rows: Row[] = [];
  for (const one of seen) {
    const row = rows.at(-1);
    if (row !== undefined && one !== hit && saysSame(row.last, one)) {
      row.last = one;
      row.times += 1;
    } else rows.push({ first: one, last: one, times: 1 });
  }
  return rows;
}

/** The places of the rows to show. Those about the same keys matter most, then those that are nearest. */
function chosenOf(
  rows: readonly Row[],
  hit: RecordedRequest | undefined,
  isMinor: (request: RecordedRequest) => boolean,
): readonly number[] {
  const at = rows.findIndex(({ first }) => first === hit);
  const isAkin = ({ first }: Row): boolean =>
    hit !== undefined && haveCommonKeys(keysOf(first), keysOf(hit));
  const choose = (places: readonly number[], count: number): readonly number[] => {
    const major = places.filter((place) => !isMinor((rows[place] as Row).first));
    const akin = major.filter((place) => isAkin(rows[place] as Row));
    return [...new Set([...akin, ...major, ...places])].slice(0, count);
  };
  const places = [...rows.keys()];
  return [
    ...choose(places.slice(0, Math.max(0, at)).toReversed(), before),
    ...(at === -1 ? [] : [at]),
    ...choose(places.slice(at + 1), after),
  ].toSorted((a, b) => a - b);
}

function keysOf({ keys = [], wrote = [] }: RecordedRequest): NonNullable<RecordedRequest['keys']> {
  return [...keys, ...wrote];
}

function lineOf(at: number, text: string): string {
  return `${`${Math.round(at)} ms`.padStart(10)}  ${text}\n`;
}

function saysSame(one: RecordedRequest, other: RecordedRequest): boolean {
  return (
    one.text === other.text &&
    one.client === other.client &&
    one.answer === other.answer &&
    one.failure === other.failure
  );
}
