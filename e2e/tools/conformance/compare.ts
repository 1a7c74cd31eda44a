// Sends the same requests to a real etcd and to Corral, and checks the differences in their
// responses against known.txt.
// Each entry in known.txt has one or more pattern lines (a file name and a request, with * as a
// wildcard), followed by an indented reason. A reason that starts with `etcd 3.5:` applies only to
// that version. One that starts with `default cluster:` applies only to that server.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import { ScriptClient, noResponse } from './script-client.js';
import { readScript } from './script.js';
import type { ScriptLine } from './script.js';
import { corralServers } from './servers.js';
import type { Server } from './servers.js';

export type Comparison = ScriptLine & {
  /** The real etcd's response. */
  readonly reference: string;
  /** Corral's response. */
  readonly corral: string;
  /**
   * The response that Corral must give. It is `reference` without the CORS header if the Corral
   * server does not send that header.
   */
  readonly expected: string;
  /** The known.txt entry that allows the responses to differ. */
  readonly knownDifference: KnownDifference | undefined;
};

export type KnownDifference = {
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

export type CompareOptions = {
  /** The real etcd to compare with. Defaults to the recorded responses. */
  readonly reference?: Server | undefined;
  readonly corral: Server;
  readonly referenceVersion: string;
  /** Sends only the requests in this file. Defaults to all files. */
  readonly only?: string | undefined;
};

/**
 * Requires etcd 3.5 or later. etcd 3.4 has a different JSON gateway, checks fewer permissions, and
 * crashes on some of the requests.
 */
export const isComparable = (version: string): boolean => /^3\.([5-9]|\d\d)\./.test(version);

/** Sends every request to both servers and pairs their responses. `toolDir` is this file's source directory. */
export async function compareResponses(
  toolDir: string,
  options: CompareOptions,
): Promise<readonly Comparison[]> {
  const knownDifferences = readKnownDifferences(toolDir, options);
  const files = readdirSync(join(toolDir, 'requests')).sort();
  const selectedFiles = options.only === undefined ? files : [options.only];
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
      const isCluster = options.corral === corralServers.cluster;
      const expected = isCluster
        ? responses.reference.replace(corsHeader, '')
        : responses.reference;
      comparisons.push({ ...line, ...responses, expected, knownDifference });
    });
  }
  return comparisons;
}

/**
 * Returns true if Corral gave the expected response. Two missing responses prove nothing, so they
 * do not count as a match.
 */
export const isMatch = ({ expected, corral }: Comparison): boolean =>
  expected === corral && corral !== noResponse;

/**
 * Describes the differences that known.txt does not explain, and the known.txt entries that no
 * difference needs anymore.
 */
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

/** A recording has each request on a line that starts with `> `, followed by etcd's response. */
const recordingPath = (toolDir: string, file: string): string => join(toolDir, 'recorded', file);

/** Saves the real etcd's responses as the new recording. */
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
        `${location} differs from the recorded request: run npm run answers -- --record`,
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
  { referenceVersion, corral }: CompareOptions,
): readonly KnownDifference[] {
  const text = readFileSync(join(toolDir, 'known.txt'), 'utf8').replace(/^#.*\n/gm, '');
  const entries = [...text.matchAll(/((?:^\S.*\n)+)((?:^ .*\n?)+)/gm)];
  return entries.flatMap(([, patterns = '', reasonLines = '']) => {
    const reason = reasonLines.trim().replace(/\s+/g, ' ');
    const version = /^etcd ([\d.]+):/.exec(reason)?.[1];
    if (version !== undefined && !referenceVersion.startsWith(`${version}.`)) return [];
    const isClusterOnly = reason.startsWith('default cluster:');
    if (isClusterOnly && corral !== corralServers.cluster) return [];
    const isOptional = !isClusterOnly && corral === corralServers.cluster;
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
