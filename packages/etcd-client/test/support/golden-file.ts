// Reads and writes golden files, which list command lines with their recorded results:
//
//   # comment
//   $ get /none   the command line ("<" starts its standard input)
//   | text        a line of standard output (":" if it has no newline)
//   ! text        a line of standard error ("?" if it has no newline)
//   = 4           the exit code
//   ~ reason      why our etcdctl differs, followed by its result
import { readFileSync, writeFileSync } from 'node:fs';
import type { Ran } from './etcdctl.js';

export type Golden = {
  readonly remarks: readonly string[];
  readonly line: string;
  readonly recorded: Ran;
  readonly ours: { readonly reason: string; readonly answer: Ran } | undefined;
};

const nothing: Ran = { stdout: '', stderr: '', code: 0 };

export function readGoldens(path: string): Golden[] {
  const goldens: Golden[] = [];
  let remarks: string[] = [];
  for (const text of readFileSync(path, 'utf8').split('\n')) {
    const [mark, rest] = [text.slice(0, 1), text.slice(2)];
    const last = goldens.at(-1);
    if (mark === '') continue;
    if (mark === '#') remarks.push(rest);
    else if (mark === '$') {
      goldens.push({ remarks, line: rest, recorded: nothing, ours: undefined });
      remarks = [];
    } else if (last === undefined)
      throw new Error(`${path}: "${text}" comes before the first command line`);
    else goldens[goldens.length - 1] = withPart(last, mark, rest, path);
  }
  return goldens;
}

function withPart(golden: Golden, mark: string, text: string, path: string): Golden {
  const { ours, recorded } = golden;
  if (mark === '~') return { ...golden, ours: { reason: text, answer: nothing } };
  if (ours === undefined) return { ...golden, recorded: extended(recorded, mark, text, path) };
  return { ...golden, ours: { ...ours, answer: extended(ours.answer, mark, text, path) } };
}

function extended(ran: Ran, mark: string, text: string, path: string): Ran {
  switch (mark) {
    case '|':
      return { ...ran, stdout: `${ran.stdout}${text}\n` };
    case ':':
      return { ...ran, stdout: ran.stdout + text };
    case '!':
      return { ...ran, stderr: `${ran.stderr}${text}\n` };
    case '?':
      return { ...ran, stderr: ran.stderr + text };
    case '=':
      return { ...ran, code: Number(text) };
    default:
      throw new Error(`${path}: unknown line marker "${mark}"`);
  }
}

export function writeGoldens(path: string, goldens: readonly Golden[]): void {
  const blocks = goldens.map(({ remarks, line, recorded, ours }) => [
    ...remarks.map((remark) => `# ${remark}`),
    `$ ${line}`,
    ...rendered(recorded),
    ...(ours === undefined ? [] : [`~ ${ours.reason}`, ...rendered(ours.answer)]),
  ]);
  writeFileSync(path, `${blocks.map((block) => block.join('\n')).join('\n\n')}\n`);
}

function rendered({ stdout, stderr, code }: Ran): string[] {
  return [...marked(stdout, '| ', ': '), ...marked(stderr, '! ', '? '), `= ${code}`];
}

function marked(text: string, whole: string, cut: string): string[] {
  const lines = text.split('\n');
  const rest = lines.pop() ?? '';
  return [...lines.map((line) => whole + line), ...(rest === '' ? [] : [cut + rest])];
}
