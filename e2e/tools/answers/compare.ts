// Sends the same requests to a real etcd and to Corral, and checks the differences in their
// responses against known.txt.
// Each entry in known.txt has one or more pattern lines (a file name and a request, with * as a
// wildcard), followed by an indented reason. A reason that starts with `etcd 3.5:` applies only to
// that version. One that starts with `default cluster:` applies only to that server.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import { Player, noAnswer } from './player.js';
import { readScript } from './script.js';
import type { Line } from './script.js';
import { ourServers } from './servers.js';
import type { Server } from './servers.js';

export type Played = Line & {
  /** The real etcd's response. */
  readonly real: string;
  /** Corral's response. */
  readonly ours: string;
  /**
   * The response that Corral must give. It is `reference` without the CORS header if the Corral
   * server does not send that header.
   */
  readonly expected: string;
  /** The known.txt entry that allows the responses to differ. */
  readonly known: Known | undefined;
};

export type Known = {
  readonly pattern: string;
  readonly reason: string;
  /**
   * True if the entry may go unused. The default cluster inherits the entries for a single member,
   * but its timing differs, so it may not need them all.
   */
  readonly isOptional: boolean;
};

/**
 * This header is removed in code, because a known.txt entry would excuse every other difference in
 * each HTTP response too.
 */
const corsHeader = '\naccess-control-allow-origin: *';

export type Programs = {
  /** The real etcd to compare with. Defaults to the recorded responses. */
  readonly real?: Server | undefined;
  readonly ours: Server;
  readonly realVersion: string;
  /** Sends only the requests in this file. Defaults to all files. */
  readonly only?: string | undefined;
};

/**
 * Requires etcd 3.5 or later. etcd 3.4 has a different JSON gateway, checks fewer permissions, and
 * crashes on some of the requests.
 */
export const isComparable = (version: string): boolean => /^3\.([5-9]|\d\d)\./.test(version);

/** Sends every request to both servers and pairs their responses. `toolDir` is this file's source directory. */
export async function playAll(folder: string, programs: Programs): Promise<readonly Played[]> {
  const known = readKnown(folder, programs);
  const files = readdirSync(join(folder, 'requests')).sort();
  const wanted = programs.only === undefined ? files : [programs.only];
  const played: Played[] = [];
  for (const file of wanted) {
    const lines = readScript(join(folder, 'requests'), file);
    const [real, ours] = await Promise.all([
      programs.real === undefined
        ? recordedAnswers(folder, file, lines)
        : answersOf(programs.real, lines),
      answersOf(programs.ours, lines),
    ]);
    lines.forEach((line, index) => {
      const answers = { real: real[index] ?? '', ours: ours[index] ?? '' };
      const why = known.find(({ pattern }) => isMeant(line, pattern));
      const isCluster = programs.ours === ourServers.cluster;
      const expected = isCluster ? answers.real.replace(corsHeader, '') : answers.real;
      played.push({ ...line, ...answers, expected, known: why });
    });
  }
  return played;
}

/**
 * Returns true if Corral gave the expected response. Two missing responses prove nothing, so they
 * do not count as a match.
 */
export const isAlike = ({ expected, ours }: Played): boolean =>
  expected === ours && ours !== noAnswer;

/**
 * Describes the differences that known.txt does not explain, and the known.txt entries that no
 * difference needs anymore.
 */
export function faultsOf(played: readonly Played[]): readonly string[] {
  const differing = played.filter((one) => !isAlike(one));
  const needed = new Set(differing.map(({ known }) => known));
  const stale = new Set(
    played.flatMap(({ known }) => known ?? []).filter((one) => !needed.has(one) && !one.isOptional),
  );
  return [
    ...differing.filter(({ known }) => known === undefined).map(describe),
    ...[...stale].map(({ pattern }) => `known.txt: ${pattern}\n  no longer differs`),
  ];
}

export function describe({ place, text, real, ours, known }: Played): string {
  const indented = (answer: string): string => answer.replaceAll('\n', '\n         ');
  const why = known === undefined ? '' : `\n  known: ${known.reason}`;
  return `${place}  ${text}\n  etcd   ${indented(real)}\n  Corral ${indented(ours)}${why}`;
}

/** A recording has each request on a line that starts with `> `, followed by etcd's response. */
const recordOf = (folder: string, file: string): string => join(folder, 'recorded', file);

/** Saves the real etcd's responses as the new recording. */
export function record(folder: string, played: readonly Played[]): void {
  for (const file of new Set(played.map(fileOf))) {
    const answers = played.filter((one) => fileOf(one) === file);
    const text = answers.map((one) => `> ${one.text}\n${one.real}\n`).join('');
    writeFileSync(recordOf(folder, file), text);
  }
}

function recordedAnswers(folder: string, file: string, lines: readonly Line[]): readonly string[] {
  const answers = readFileSync(recordOf(folder, file), 'utf8').split(/^> /m).slice(1);
  return lines.map(({ place, text }, index) => {
    const [request, ...answer] = (answers[index] ?? '').trimEnd().split('\n');
    if (request !== text)
      throw new Error(
        `${place} differs from the recorded request: run npm run answers -- --record`,
      );
    return answer.join('\n');
  });
}

async function answersOf(server: Server, lines: readonly Line[]): Promise<readonly string[]> {
  await using running = await server.start(lines);
  using player = new Player(running.url);
  const answers: string[] = [];
  for (const { place, text } of lines) {
    try {
      answers.push(await player.play(text));
    } catch (error) {
      throw new Error(`${server.name}, ${place} ${text}: ${errorMessage(error)}`, { cause: error });
    }
  }
  return answers;
}

function readKnown(folder: string, { realVersion, ours }: Programs): readonly Known[] {
  const text = readFileSync(join(folder, 'known.txt'), 'utf8').replace(/^#.*\n/gm, '');
  const entries = [...text.matchAll(/((?:^\S.*\n)+)((?:^ .*\n?)+)/gm)];
  return entries.flatMap(([, patterns = '', told = '']) => {
    const reason = told.trim().replace(/\s+/g, ' ');
    const version = /^etcd ([\d.]+):/.exec(reason)?.[1];
    if (version !== undefined && !realVersion.startsWith(`${version}.`)) return [];
    const isOfCluster = reason.startsWith('default cluster:');
    if (isOfCluster && ours !== ourServers.cluster) return [];
    const isOptional = !isOfCluster && ours === ourServers.cluster;
    return patterns
      .trimEnd()
      .split('\n')
      .map((pattern) => ({ pattern, reason, isOptional }));
  });
}

const fileOf = ({ place }: Line): string => place.replace(/:.*/, '');

function isMeant(line: Line, pattern: string): boolean {
  const parts = pattern.split('*').map((part) => part.replace(/[.+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`).test(`${fileOf(line)} ${line.text}`);
}
