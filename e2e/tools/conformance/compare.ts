// Sends the same requests to a real etcd and to Corral, and checks each difference in their
// responses against known.txt.
//
// An entry in known.txt has one or more pattern lines, followed by an indented reason. A pattern is
// a file name and a request, with * as a wildcard. If the reason starts with `etcd 3.5:` or
// `default cluster:`, the entry applies only to that version or server.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import { ScriptClient, noResponse } from './script-client.js';
import { readScript } from './script.js';
import type { ScriptLine } from './script.js';
import type { Server } from './servers.js';

export type Comparison = ScriptLine & {
  /** The real etcd's response. */
  readonly reference: string;
  readonly corral: string;
  /** Equals `reference`, minus the CORS header when testing the default cluster, which does not send it. */
  readonly expected: string;
  /** The known.txt entry that allows the responses to differ. */
  readonly knownDifference: KnownDifference | undefined;
};

export type KnownDifference = {
  readonly pattern: string;
  readonly reason: string;
  /**
   * Whether the entry may go unused. The default cluster shares the entries for Corral's single
   * member, but may not need them all because its timing differs.
   */
  readonly isOptional: boolean;
};

/**
 * The CORS header that etcd sends and the default cluster does not. It is stripped in code, because
 * a known.txt entry for it would also hide all other differences in HTTP responses.
 */
const corsHeader = '\naccess-control-allow-origin: *';

export type CompareOptions = {
  /** The real etcd to compare with. Defaults to the recorded responses. */
  readonly reference?: Server | undefined;
  readonly corral: Server;
  readonly referenceVersion: string;
  /** By default, all request files are sent. */
  readonly requestFile?: string | undefined;
};

/**
 * etcd 3.4 cannot serve as a reference, because it has a different JSON gateway, checks fewer
 * permissions, and crashes on some requests.
 */
export const isComparable = (version: string): boolean => /^3\.([5-9]|\d\d)\./.test(version);

/** `toolDir` contains requests/, recorded/ and known.txt. */
export async function compareResponses(
  toolDir: string,
  options: CompareOptions,
): Promise<readonly Comparison[]> {
  const knownDifferences = readKnownDifferences(toolDir, options);
  const files = readdirSync(join(toolDir, 'requests')).sort();
  const selectedFiles = options.requestFile === undefined ? files : [options.requestFile];
  const comparisons: Comparison[] = [];
  for (const file of selectedFiles) {
    const lines = readScript(join(toolDir, 'requests'), file);
    const [reference, corral] = await Promise.all([
      options.reference === undefined
        ? readRecordedResponses(toolDir, file, lines)
        : collectResponses(options.reference, lines),
      collectResponses(options.corral, lines),
    ]);
    lines.forEach((line, index) => {
      const responses = { reference: reference[index] ?? '', corral: corral[index] ?? '' };
      const knownDifference = knownDifferences.find(({ pattern }) => matchesPattern(line, pattern));
      const expected =
        options.corral.isCluster === true
          ? responses.reference.replace(corsHeader, '')
          : responses.reference;
      comparisons.push({ ...line, ...responses, expected, knownDifference });
    });
  }
  return comparisons;
}

/** A request that timed out on both servers does not count as a match. */
export const isMatch = ({ expected, corral }: Comparison): boolean =>
  expected === corral && corral !== noResponse;

/** Reports the differences that known.txt does not list, and its obsolete entries. */
export function findProblems(comparisons: readonly Comparison[]): readonly string[] {
  const differing = comparisons.filter((comparison) => !isMatch(comparison));
  const usedEntries = new Set(differing.map(({ knownDifference }) => knownDifference));
  const staleEntries = new Set(
    comparisons
      .flatMap(({ knownDifference }) => knownDifference ?? [])
      .filter((entry) => !usedEntries.has(entry) && !entry.isOptional),
  );
  return [
    ...differing
      .filter(({ knownDifference }) => knownDifference === undefined)
      .map(formatComparison),
    ...[...staleEntries].map(({ pattern }) => `known.txt: ${pattern}\n  no longer differs`),
  ];
}

export function formatComparison({
  location,
  text,
  reference,
  corral,
  knownDifference,
}: Comparison): string {
  const indent = (response: string): string => response.replaceAll('\n', '\n         ');
  const reasonLine = knownDifference === undefined ? '' : `\n  known: ${knownDifference.reason}`;
  return `${location}  ${text}\n  etcd   ${indent(reference)}\n  Corral ${indent(corral)}${reasonLine}`;
}

/** In a recording, each request is on a line that starts with `> `, followed by etcd's response. */
const recordingPath = (toolDir: string, file: string): string => join(toolDir, 'recorded', file);

export function saveRecording(toolDir: string, comparisons: readonly Comparison[]): void {
  for (const file of new Set(comparisons.map(fileNameOf))) {
    const responses = comparisons.filter((comparison) => fileNameOf(comparison) === file);
    const text = responses
      .map((comparison) => `> ${comparison.text}\n${comparison.reference}\n`)
      .join('');
    writeFileSync(recordingPath(toolDir, file), text);
  }
}

function readRecordedResponses(
  toolDir: string,
  file: string,
  lines: readonly ScriptLine[],
): readonly string[] {
  const responses = readFileSync(recordingPath(toolDir, file), 'utf8').split(/^> /m).slice(1);
  return lines.map(({ location, text }, index) => {
    const [request, ...responseLines] = (responses[index] ?? '').trimEnd().split('\n');
    if (request !== text)
      throw new Error(
        `${location} differs from the recorded request: run npx nx answers -- --record`,
      );
    return responseLines.join('\n');
  });
}

async function collectResponses(
  server: Server,
  lines: readonly ScriptLine[],
): Promise<readonly string[]> {
  await using instance = await server.start(lines);
  using client = new ScriptClient(instance.url);
  const responses: string[] = [];
  for (const { location, text } of lines) {
    try {
      responses.push(await client.send(text));
    } catch (error) {
      throw new Error(`${server.name}, ${location} ${text}: ${errorMessage(error)}`, {
        cause: error,
      });
    }
  }
  return responses;
}

function readKnownDifferences(
  toolDir: string,
  { referenceVersion, corral: { isCluster = false } }: CompareOptions,
): readonly KnownDifference[] {
  const text = readFileSync(join(toolDir, 'known.txt'), 'utf8').replace(/^#.*\n/gm, '');
  const entries = [...text.matchAll(/((?:^\S.*\n)+)((?:^ .*\n?)+)/gm)];
  return entries.flatMap(([, patterns = '', reasonLines = '']) => {
    const reason = reasonLines.trim().replace(/\s+/g, ' ');
    const version = /^etcd ([\d.]+):/.exec(reason)?.[1];
    if (version !== undefined && !referenceVersion.startsWith(`${version}.`)) return [];
    const isClusterOnly = reason.startsWith('default cluster:');
    if (isClusterOnly && !isCluster) return [];
    const isOptional = !isClusterOnly && isCluster;
    return patterns
      .trimEnd()
      .split('\n')
      .map((pattern) => ({ pattern, reason, isOptional }));
  });
}

const fileNameOf = ({ location }: ScriptLine): string => location.replace(/:.*/, '');

function matchesPattern(line: ScriptLine, pattern: string): boolean {
  const parts = pattern.split('*').map((part) => part.replace(/[.+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`).test(`${fileNameOf(line)} ${line.text}`);
}
