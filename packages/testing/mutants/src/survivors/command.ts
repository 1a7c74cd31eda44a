// The mutation testing command. It mutates source files, and compares the survivors (mutations that
// no test detects) with the list of accepted ones.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { repoRoot } from '../trial/plant.js';
import { mutationKey, readAllAccepted, formatMutation } from './accepted.js';
import type { AcceptedSurvivor } from './accepted.js';
import { runMutationTests } from './run-mutation-tests.js';
import type { FileMutation, MutationReport, MutationOptions } from './run-mutation-tests.js';

const acceptedDir = 'packages/testing/mutants/accepted-survivors';

const usage = `Mutation testing: make hundreds of small changes to source files, and list those that no test detects

Usage:
  npx nx run mutants:mutation -- FILE...     such as packages/etcd/raft/src/follower.ts

Options:
  --tests PATH   A test file or directory. Repeatable. The default is the test directory that matches the
                 source file (packages/kv-raft/test/disk for packages/kv-raft/src/disk/wal.ts), or else all
                 tests of the package.
  --steps N      Stop a long test after N steps for each mutant (default: 100000). A step is a loop iteration
                 or the evaluation of a mutated expression.
  --killed       Also list the killed mutants, each with the test that killed it
  --noticed      Alias of --killed
  -h, --help     Show this help

For each survivor, add a test, or explain in a file in ${acceptedDir} why it is harmless.
Exit codes: 0 every mutant was killed or is accepted, 1 new survivors or outdated entries, 2 invalid arguments.
`;

export async function runMutationCommand(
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
  const missing = [...files, ...values.tests].find((path) => !existsSync(join(repoRoot, path)));
  if (missing !== undefined) throw new Error(`${missing} does not exist in ${repoRoot}`);
  if (files.length === 0)
    throw new Error('specify a source file, such as packages/etcd/raft/src/log.ts');
  const tests = values.tests.length > 0 ? values.tests : [...new Set(files.map(findTestPath))];
  const accepted = readAllAccepted(join(repoRoot, acceptedDir));
  const keys = new Set(accepted.map(({ key }) => key));
  const isAccepted = (mutation: FileMutation): boolean => keys.has(mutationKey(mutation));
  const options = { tests, steps: Number(values.steps), isAccepted, print };
  const result = await testAllFiles(files, options, (file) =>
    accepted.filter((entry) => entry.file === file),
  );
  if (values.killed || values.noticed) {
    for (const { mutation, test, why: reason } of result.killed) {
      print(
        `${mutation.file}:${mutation.line}: ${formatMutation(mutation)}\n    ${test}: ${reason}`,
      );
    }
  }
  return printReport(
    result,
    accepted.filter(({ file }) => files.includes(file)),
    print,
  );
}

/**
 * Mutation-tests all files in one run. With many files instrumented, long tests may hit the step
 * limit before they finish. In that case, each file that has new survivors or outdated accepted
 * entries is retested on its own.
 */
async function testAllFiles(
  files: readonly string[],
  options: MutationOptions,
  getAccepted: (file: string) => readonly AcceptedSurvivor[],
): Promise<MutationReport> {
  const combined = await runMutationTests(files, options);
  if (files.length === 1 || !combined.hitStepLimit) return combined;
  const unresolvedFiles = files.filter((file) => {
    const survivors = combined.survivors.filter((mutation) => mutation.file === file);
    const keys = new Set(survivors.map(mutationKey));
    const hasNewSurvivor = survivors.some((mutation) => !options.isAccepted(mutation));
    return hasNewSurvivor || getAccepted(file).some(({ key }) => !keys.has(key));
  });
  const isResolved = ({ file }: FileMutation): boolean => !unresolvedFiles.includes(file);
  const results: MutationReport[] = [
    {
      ...combined,
      survivors: combined.survivors.filter(isResolved),
      killed: combined.killed.filter(({ mutation }) => isResolved(mutation)),
    },
  ];
  for (const file of unresolvedFiles) results.push(await runMutationTests([file], options));
  return {
    ...combined,
    survivors: results.flatMap(({ survivors }) => survivors),
    unreliableTests: [...new Set(results.flatMap(({ unreliableTests }) => unreliableTests))],
    killed: results.flatMap(({ killed }) => killed),
  };
}

function findTestPath(file: string): string {
  const [, packageDir = '', dir = ''] = /^(.+?)\/(?:src|test)((?:\/.+)?)\/[^/]*$/.exec(file) ?? [];
  const matchingDir = `${packageDir}/test${dir}`;
  return existsSync(join(repoRoot, matchingDir)) ? matchingDir : `${packageDir}/test`;
}

function printReport(
  { testedCount, survivors, unreliableTests, killed }: MutationReport,
  accepted: readonly AcceptedSurvivor[],
  print: (text: string) => void,
): number {
  const keys = new Set(accepted.map(({ key }) => key));
  const unaccepted = new Map<string, FileMutation[]>();
  for (const mutation of survivors) {
    const key = mutationKey(mutation);
    unaccepted.set(key, [...(unaccepted.get(key) ?? []), mutation]);
  }
  // The same line of code can occur several times in a file. A mutation counts as accepted only if
  // each line on which it survives has its own entry.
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
    print(`${mutation.file}:${lines}\n  ${mutation.lineText}\n    ${formatMutation(mutation)}`);
    const examples = mutations.flatMap((mutation) => mutation.example ?? []);
    if (examples.length > 0) print(`      such as ${examples.slice(0, 3).join(', ')}`);
  }
  const survivorKeys = new Set(survivors.map(mutationKey));
  const killerByKey = new Map(killed.map(({ mutation, test }) => [mutationKey(mutation), test]));
  const outdated = accepted.flatMap(({ key, reason }) => {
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
  for (const text of outdated) print(`${acceptedDir}: an accepted survivor ${text}`);
  print(
    `${testedCount} mutants: ${killed.length} killed, ${keys.size} accepted, ${unaccepted.size} to review`,
  );
  return unaccepted.size + outdated.length === 0 ? 0 : 1;
}
