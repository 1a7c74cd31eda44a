// Reads and writes golden files, which list command lines with their recorded results:
//
//   # comment
//   $ get /none   the command line ("<" starts its standard input)
//   | text        a line of standard output (":" if it has no newline)
//   ! text        a line of standard error ("?" if it has no newline)
//   = 4           the exit code
//   ~ reason      why our etcdctl differs, followed by its result
import { readFileSync, writeFileSync } from 'node:fs';
import type { RunResult } from './etcdctl.js';

export type Golden = {
  readonly comments: readonly string[];
  readonly line: string;
  readonly recorded: RunResult;
  /** Set if Corral's etcdctl intentionally differs from the recorded result. */
  readonly deviation: { readonly reason: string; readonly result: RunResult } | undefined;
};

const emptyResult: RunResult = { stdout: '', stderr: '', code: 0 };

export function readGoldens(path: string): Golden[] {
  const goldens: Golden[] = [];
  let comments: string[] = [];
  for (const text of readFileSync(path, 'utf8').split('\n')) {
    const [marker, rest] = [text.slice(0, 1), text.slice(2)];
    const last = goldens.at(-1);
    if (marker === '') continue;
    if (marker === '#') comments.push(rest);
    else if (marker === '$') {
      goldens.push({ comments, line: rest, recorded: emptyResult, deviation: undefined });
      comments = [];
    } else if (last === undefined)
      throw new Error(`${path}: "${text}" comes before the first command line`);
    else goldens[goldens.length - 1] = addLine(last, marker, rest, path);
  }
  return goldens;
}

function addLine(golden: Golden, marker: string, text: string, path: string): Golden {
  const { deviation, recorded } = golden;
  if (marker === '~') return { ...golden, deviation: { reason: text, result: emptyResult } };
  if (deviation === undefined)
    return { ...golden, recorded: appendToResult(recorded, marker, text, path) };
  return {
    ...golden,
    deviation: { ...deviation, result: appendToResult(deviation.result, marker, text, path) },
  };
}

function appendToResult(result: RunResult, marker: string, text: string, path: string): RunResult {
  switch (marker) {
    case '|':
      return { ...result, stdout: `${result.stdout}${text}\n` };
    case ':':
      return { ...result, stdout: result.stdout + text };
    case '!':
      return { ...result, stderr: `${result.stderr}${text}\n` };
    case '?':
      return { ...result, stderr: result.stderr + text };
    case '=':
      return { ...result, code: Number(text) };
    default:
      throw new Error(`${path}: unknown line marker "${marker}"`);
  }
}

export function writeGoldens(path: string, goldens: readonly Golden[]): void {
  const blocks = goldens.map(({ comments, line, recorded, deviation }) => [
    ...comments.map((comment) => `# ${comment}`),
    `$ ${line}`,
    ...renderResult(recorded),
    ...(deviation === undefined
      ? []
      : [`~ ${deviation.reason}`, ...renderResult(deviation.result)]),
  ]);
  writeFileSync(path, `${blocks.map((block) => block.join('\n')).join('\n\n')}\n`);
}

function renderResult({ stdout, stderr, code }: RunResult): string[] {
  return [...prefixLines(stdout, '| ', ': '), ...prefixLines(stderr, '! ', '? '), `= ${code}`];
}

function prefixLines(text: string, linePrefix: string, unterminatedPrefix: string): string[] {
  const lines = text.split('\n');
  const rest = lines.pop() ?? '';
  return [
    ...lines.map((line) => linePrefix + line),
    ...(rest === '' ? [] : [unterminatedPrefix + rest]),
  ];
}
