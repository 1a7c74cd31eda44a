// The mutation testing command. It mutates source files, compares the survivors with the accepted
// ones, and prints the differences.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { repository } from '../trial/plant.js';
import { keyOfChange, readAccepted, textOfChange } from './accepted.js';
import type { Accepted } from './accepted.js';
import { survey } from './survey.js';
import type { ChangeInFile, Survey, SurveyOptions } from './survey.js';

const acceptedFile = 'packages/mutants/accepted-survivors.txt';

export const usage = `Mutation testing: make hundreds of small changes to source files, and list those that no test detects

Usage:
  npm run mutation -- FILE...     such as packages/raft/src/follower.ts

Options:
  --tests PATH   A test file or directory. Repeatable. The default is the test directory that matches the
                 source file (packages/kv-raft/test/disk for packages/kv-raft/src/disk/wal.ts), or else all
                 tests of the package.
  --steps N      Stop a long test after N steps for each mutant (default: 100000). A step is a loop iteration
                 or the evaluation of a mutated expression.
  --killed       Also list the killed mutants, each with the test that killed it
  --noticed      Alias of --killed
  -h, --help     Show this help

For each survivor, add a test, or explain in ${acceptedFile} why it is harmless.
Exit codes: 0 every mutant was killed or is accepted, 1 new survivors or outdated entries, 2 invalid arguments.
`;

/** Runs the command and returns the exit code. */
export async function runSurvey(
  words: readonly string[],
  say: (text: string) => void,
): Promise<number> {
  const { values, positionals: files } = parseArgs({
    args: [...words],
    allowPositionals: true,
    options: {
      tests: { type: 'string', multiple: true, default: [] },
      steps: { type: 'string', default: '100000' },
      killed: { type: 'boolean', default: false },
      noticed: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) {
    say(usage);
    return 0;
  }
  const missing = [...files, ...values.tests].find((path) => !existsSync(join(repository, path)));
  if (missing !== undefined) throw new Error(`${missing} does not exist in ${repository}`);
  if (files.length === 0)
    throw new Error('specify a source file, such as packages/raft/src/log.ts');
  const tests = values.tests.length > 0 ? values.tests : [...new Set(files.map(testsOf))];
  const accepted = readAccepted(join(repository, acceptedFile));
  const keys = new Set(accepted.map(({ key }) => key));
  const isAccepted = (change: ChangeInFile): boolean => keys.has(keyOfChange(change));
  const options = { tests, steps: Number(values.steps), isAccepted, say };
  const found = await surveyAll(files, options, (file) =>
    accepted.filter((one) => one.file === file),
  );
  if (values.killed || values.noticed) {
    for (const { where, test, why } of found.noticed) {
      say(`${where.file}:${where.line}: ${textOfChange(where)}\n    ${test}: ${why}`);
    }
  }
  return report(
    found,
    accepted.filter(({ file }) => files.includes(file)),
    say,
  );
}

/**
 * Tests all files together, and then retests separately each file that has new survivors or
 * outdated entries. When many files count their steps, long tests reach the step limit before they
 * finish.
 */
async function surveyAll(
  files: readonly string[],
  options: SurveyOptions,
  acceptedIn: (file: string) => readonly Accepted[],
): Promise<Survey> {
  const all = await survey(files, options);
  if (files.length === 1) return all;
  const unclear = files.filter((file) => {
    const survivors = all.survivors.filter((change) => change.file === file);
    const keys = new Set(survivors.map(keyOfChange));
    const isLeft = survivors.some((change) => !options.isAccepted(change));
    return isLeft || acceptedIn(file).some(({ key }) => !keys.has(key));
  });
  const clear = ({ file }: ChangeInFile): boolean => !unclear.includes(file);
  const parts: Survey[] = [
    {
      ...all,
      survivors: all.survivors.filter(clear),
      noticed: all.noticed.filter(({ where }) => clear(where)),
    },
  ];
  for (const file of unclear) parts.push(await survey([file], options));
  return {
    tried: all.tried,
    survivors: parts.flatMap(({ survivors }) => survivors),
    unfit: [...new Set(parts.flatMap(({ unfit }) => unfit))],
    noticed: parts.flatMap(({ noticed }) => noticed),
  };
}

function testsOf(file: string): string {
  const [, name = '', folder = ''] = /^packages\/([^/]+)\/src\/(.*)\/[^/]*$/.exec(file) ?? [];
  const own = `packages/${name}/test/${folder}`;
  if (name !== '' && existsSync(join(repository, own))) return own;
  return `packages/${file.split('/')[1] ?? ''}/test`;
}

function report(
  { tried, survivors, unfit, noticed }: Survey,
  accepted: readonly Accepted[],
  say: (text: string) => void,
): number {
  const keys = new Set(accepted.map(({ key }) => key));
  const left = new Map<string, ChangeInFile[]>();
  for (const change of survivors) {
    const key = keyOfChange(change);
    left.set(key, [...(left.get(key) ?? []), change]);
  }
  // An accepted entry covers only one source line, and the same text may occur on several.
  for (const [key, changes] of left) {
    const reasons = accepted.filter((one) => one.key === key).length;
    if (new Set(changes.map(({ line }) => line)).size <= reasons) left.delete(key);
  }
  for (const test of unfit)
    say(`test ignored, because it does not pass twice in a row without mutations: ${test}`);
  for (const changes of left.values()) {
    const [change] = changes;
    if (change === undefined) continue;
    const lines = [...new Set(changes.map(({ line }) => line))].join(', ');
    say(`${change.file}:${lines}\n  ${change.lineText}\n    ${textOfChange(change)}`);
    const such = changes.flatMap((each) => each.such ?? []);
    if (such.length > 0) say(`      such as ${such.slice(0, 3).join(', ')}`);
  }
  const alive = new Set(survivors.map(keyOfChange));
  const testOf = new Map(noticed.map(({ where, test }) => [keyOfChange(where), test]));
  const outdated = accepted.flatMap(({ key, why }) => {
    const name = key.replaceAll('\n', '\n  ');
    if (why === '') return [`has no reason: ${name}`];
    if (alive.has(key)) return [];
    const test = testOf.get(key);
    return [
      test === undefined
        ? `no longer matches the source: ${name}`
        : `is now killed by ${test}: ${name}`,
    ];
  });
  for (const text of outdated) say(`${acceptedFile}: an accepted survivor ${text}`);
  say(`${tried} mutants: ${noticed.length} killed, ${keys.size} accepted, ${left.size} to review`);
  return left.size + outdated.length === 0 ? 0 : 1;
}
