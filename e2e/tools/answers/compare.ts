// Plays the same requests to a real etcd and to Corral's, and judges the differences by known.txt. Each entry there has
// lines with a file and a request, where * stands for any text, and below them the reason. One that begins with
// `etcd 3.5:` holds for that version alone, one that begins with `default cluster:` for that server alone.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import { Player, noAnswer } from './player.js';
import { readScript } from './script.js';
import type { Line } from './script.js';
import { ourServers } from './servers.js';
import type { Server } from './servers.js';

export type Played = Line & {
  readonly real: string;
  readonly ours: string;
  /** `reference` without the CORS header, where our server is one that sends none. */
  readonly expected: string;
  /** Why the two may differ. */
  readonly known: Known | undefined;
};

export type Known = {
  readonly pattern: string;
  readonly reason: string;
  /** The default cluster shares the reasons of Corral's etcd, but with its other timing it may not need them all. */
  readonly isOptional: boolean;
};

/** Removed line by line, not by known.txt, which would excuse the rest of every HTTP response too. */
const corsHeader = '\naccess-control-allow-origin: *';

export type Programs = {
  /** Default: what an etcd answered when that was recorded. */
  readonly real?: Server | undefined;
  readonly ours: Server;
  readonly realVersion: string;
  /** One file of requests; default: all. */
  readonly only?: string | undefined;
};

/** 3.4 has another JSON gateway, asks for fewer rights, and some of the requests end it. */
export const isComparable = (version: string): boolean => /^3\.([5-9]|\d\d)\./.test(version);

/** `toolDir` is that of this file's source. */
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

/** Two members that say nothing are no proof of anything. */
export const isAlike = ({ expected, ours }: Played): boolean =>
  expected === ours && ours !== noAnswer;

/** Faults for people to mend: differences without a reason, and reasons without a difference. */
export function faultsOf(played: readonly Played[]): readonly string[] {
  const differing = played.filter((one) => !isAlike(one));
  const needed = new Set(differing.map(({ known }) => known));
  const stale = new Set(
    played.flatMap(({ known }) => known ?? []).filter((one) => !needed.has(one) && !one.isOptional),
  );
  return [
    ...differing.filter(({ known }) => known === undefined).map(describe),
    ...[...stale].map(({ pattern }) => `known.txt: ${pattern}\n  is answered alike by now`),
  ];
}

export function describe({ place, text, real, ours, known }: Played): string {
  const indented = (answer: string): string => answer.replaceAll('\n', '\n         ');
  const why = known === undefined ? '' : `\n  known: ${known.reason}`;
  return `${place}  ${text}\n  etcd   ${indented(real)}\n  Corral ${indented(ours)}${why}`;
}

/** The file of an etcd's answers: `> ` and a request, and the answer below it. */
const recordOf = (folder: string, file: string): string => join(folder, 'recorded', file);

/** Keeps what the real etcd has answered. */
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
    if (request !== text) throw new Error(`${place} is not what was recorded: record it anew`);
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
