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
  args: readonly string[],
  print: (text: string) => void,
): Promise<number> {
  const { values, positionals: files } = parseArgs({
    args: [...args],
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
    print(usage);
    return 0;
  }
  const missing = [...files, ...values.tests].find((path) => !existsSync(join(repository, path)));
  if (missing !== undefined) throw new Error(`${missing} does not exist in ${repository}`);
  if (files.length === 0)
    throw new Error('specify a source file, such as packages/raft/src/log.ts');
  const tests = values.tests.length > 0 ? values.tests : [...new Set(files.map(findTestPath))];
  const accepted = readAccepted(join(repository, acceptedFile));
  const keys = new Set(accepted.map(({ key }) => key));
  const isAccepted = (mutation: ChangeInFile): boolean => keys.has(keyOfChange(mutation));
  const options = { tests, steps: Number(values.steps), isAccepted, say: print };
  const result = await testAllFiles(files, options, (file) =>
    accepted.filter((entry) => entry.file === file),
  );
  if (values.killed || values.noticed) {
    for (const { where: mutation, test, why: reason } of result.noticed) {
      print(`${mutation.file}:${mutation.line}: ${textOfChange(mutation)}\n    ${test}: ${reason}`);
    }
  }
  return printReport(
    result,
    accepted.filter(({ file }) => files.includes(file)),
    print,
  );
}

/**
 * Tests all files together, and then retests separately each file that has new survivors or
 * outdated entries. When many files count their steps, long tests reach the step limit before they
 * finish.
 */
async function testAllFiles(
  files: readonly string[],
  options: SurveyOptions,
  getAccepted: (file: string) => readonly Accepted[],
): Promise<Survey> {
  const combined = await survey(files, options);
  if (files.length === 1) return combined;
  const unresolvedFiles = files.filter((file) => {
    const survivors = combined.survivors.filter((mutation) => mutation.file === file);
    const keys = new Set(survivors.map(keyOfChange));
    const hasNewSurvivor = survivors.some((mutation) => !options.isAccepted(mutation));
    return hasNewSurvivor || getAccepted(file).some(({ key }) => !keys.has(key));
  });
  const isResolved = ({ file }: ChangeInFile): boolean => !unresolvedFiles.includes(file);
  const results: Survey[] = [
    {
      ...combined,
      survivors: combined.survivors.filter(isResolved),
      noticed: combined.noticed.filter(({ where: mutation }) => isResolved(mutation)),
    },
  ];
  for (const file of unresolvedFiles) results.push(await survey([file], options));
  return {
    tried: combined.tried,
    survivors: results.flatMap(({ survivors }) => survivors),
    unfit: [...new Set(results.flatMap(({ unfit: unreliableTests }) => unreliableTests))],
    noticed: results.flatMap(({ noticed: killed }) => killed),
  };
}

function findTestPath(file: string): string {
  const [, name = '', dir = ''] = /^packages\/([^/]+)\/src\/(.*)\/[^/]*$/.exec(file) ?? [];
  const matchingDir = `packages/${name}/test/${dir}`;
  if (name !== '' && existsSync(join(repository, matchingDir))) return matchingDir;
  return `packages/${file.split('/')[1] ?? ''}/test`;
}

function printReport(
  { tried: testedCount, survivors, unfit: unreliableTests, noticed: killed }: Survey,
  accepted: readonly Accepted[],
  print: (text: string) => void,
): number {
  const keys = new Set(accepted.map(({ key }) => key));
  const unaccepted = new Map<string, ChangeInFile[]>();
  for (const mutation of survivors) {
    const key = keyOfChange(mutation);
    unaccepted.set(key, [...(unaccepted.get(key) ?? []), mutation]);
  }
  // An accepted entry covers only one source line, and the same text may occur on several.
  for (const [key, mutations] of unaccepted) {
    const reasonCount = accepted.filter((entry) => entry.key === key).length;
    if (new Set(mutations.map(({ line }) => line)).size <= reasonCount) unaccepted.delete(key);
  }
  for (const test of unreliableTests)
    print(`test ignored, because it does not pass twice in a row without mutations: ${test}`);
  for (const mutations of unaccepted.values()) {
    const [mutation] = mutations;
    if (mutation === undefined) continue;
    const lines = [...new Set(mutations.map(({ line }) => line))].join(', ');
    print(`${mutation.file}:${lines}\n  ${mutation.lineText}\n    ${textOfChange(mutation)}`);
    const examples = mutations.flatMap((mutation) => mutation.such ?? []);
    if (examples.length > 0) print(`      such as ${examples.slice(0, 3).join(', ')}`);
  }
  const survivorKeys = new Set(survivors.map(keyOfChange));
  const killerByKey = new Map(
    killed.map(({ where: mutation, test }) => [keyOfChange(mutation), test]),
  );
  const outdated = accepted.flatMap(({ key, why: reason }) => {
    const name = key.replaceAll('\n', '\n  ');
    if (reason === '') return [`has no reason: ${name}`];
    if (survivorKeys.has(key)) return [];
    const test = killerByKey.get(key);
    return [
      test === undefined
        ? `no longer matches the source: ${name}`
        : `is now killed by ${test}: ${name}`,
    ];
  });
  for (const text of outdated) print(`${acceptedFile}: an accepted survivor ${text}`);
  print(
    `${testedCount} mutants: ${killed.length} killed, ${keys.size} accepted, ${unaccepted.size} to review`,
  );
  return unaccepted.size + outdated.length === 0 ? 0 : 1;
}
