// The `npx nx answers` command. It lists the requests to which Corral and the newest real etcd on
// PATH respond differently.
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage } from '@corral/kit';
import { findNewestEtcd } from '@corral/kit/testing';
import { parseChoice } from '../../support/parse-options.js';
import {
  formatComparison,
  findProblems,
  isMatch,
  isComparable,
  compareResponses,
  saveRecording,
} from './compare.js';
import type { Comparison } from './compare.js';
import { corralServers, realEtcd } from './servers.js';

const usage = `npx nx answers -- [options]

Sends the same requests to the newest real etcd on PATH and to Corral, and lists those whose responses differ: for
Corral's etcd program, and for the cluster of a bare corral up. Exits with 1 when a difference is not in
e2e/tools/conformance/known.txt.

  --server NAME   compare only one of the two: etcd or cluster
  --only FILE     send only the requests of one file, such as keys.txt
  --all           also list the known differences
  --record        save etcd's responses, which a test uses on machines without etcd

tools/host/newer-etcd.sh DIRECTORY unpacks a newer etcd than the one that is installed.
`;

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      server: { type: 'string' },
      only: { type: 'string' },
      all: { type: 'boolean', default: false },
      record: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const serverNames = ['etcd', 'cluster'] as const;
  const selectedNames =
    values.server === undefined
      ? serverNames
      : [parseChoice('--server', values.server, serverNames)];
  const { version, path } = findNewestEtcd(process.env['PATH']);
  if (!isComparable(version)) {
    const remedy = 'tools/host/newer-etcd.sh DIRECTORY unpacks a newer one below DIRECTORY/usr/bin';
    throw new Error(`etcd ${version} is too old to compare with: ${remedy}`);
  }
  const toolDir = resolve('e2e/tools/conformance');
  const reference = realEtcd(join(path.split(':')[0] ?? '', 'etcd'));
  let problemCount = 0;
  for (const name of selectedNames) {
    const corral = corralServers[name];
    const comparisons = await compareResponses(toolDir, {
      reference,
      corral,
      referenceVersion: version,
      requestFile: values.only,
    });
    if (values.record) saveRecording(toolDir, comparisons);
    problemCount += printReport(comparisons, `${corral.name} and etcd ${version}`, values.all);
  }
  return problemCount > 0 ? 1 : 0;
}

/** Returns the number of problems. */
function printReport(
  comparisons: readonly Comparison[],
  heading: string,
  shouldListKnown: boolean,
): number {
  const problems = findProblems(comparisons);
  const knownDifferences = comparisons.filter(
    (comparison) => !isMatch(comparison) && comparison.knownDifference !== undefined,
  );
  for (const text of [
    ...(shouldListKnown ? knownDifferences.map(formatComparison) : []),
    ...problems,
  ]) {
    process.stdout.write(`${text}\n\n`);
  }
  const matches = comparisons.filter(isMatch);
  const corsOnlyCount = matches.filter(({ reference, corral }) => reference !== corral).length;
  const counts = [
    `${matches.length - corsOnlyCount} of ${comparisons.length} responses are the same`,
    ...(corsOnlyCount === 0 ? [] : [`${corsOnlyCount} only lack the CORS header`]),
    `${knownDifferences.length} differ for known reasons`,
  ];
  process.stdout.write(`${heading}: ${counts.join(', ')}.\n`);
  return problems.length;
}

try {
  process.exitCode = await main();
} catch (error) {
  process.stderr.write(`${parseArgsErrorMessage(error)}\nSee npx nx answers -- --help\n`);
  process.exitCode = 2;
}
