// The `npm run answers` command. It lists the requests to which Corral and the newest real etcd on
// PATH respond differently.
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage } from '@corral/kit';
import { findNewestEtcd } from '@corral/kit/testing';
import { oneOf } from '../../support/options.js';
import { describe, faultsOf, isAlike, isComparable, playAll, record } from './compare.js';
import type { Played } from './compare.js';
import { ourServers, realEtcd } from './servers.js';

const usage = `npm run answers -- [options]

Sends the same requests to the newest real etcd on PATH and to Corral, and lists those whose responses differ: for
Corral's etcd program, and for the cluster of a bare corral up. Exits with 1 when a difference is not in
e2e/tools/answers/known.txt.

  --server NAME   compare only one of the two: etcd or cluster
  --only FILE     send only the requests of one file, such as keys.txt
  --all           also list the known differences
  --record        save etcd's responses, which a test uses on machines without etcd

tools/newer-etcd.sh DIRECTORY unpacks a newer etcd than the one that is installed.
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
  const both = ['etcd', 'cluster'] as const;
  const names = values.server === undefined ? both : [oneOf('--server', values.server, both)];
  const { version, path } = findNewestEtcd(process.env['PATH']);
  if (!isComparable(version)) {
    const remedy = 'tools/newer-etcd.sh DIRECTORY unpacks a newer one below DIRECTORY/usr/bin';
    throw new Error(`etcd ${version} is too old to compare with: ${remedy}`);
  }
  const folder = resolve('e2e/tools/answers');
  const real = realEtcd(join(path.split(':')[0] ?? '', 'etcd'));
  let faults = 0;
  for (const name of names) {
    const ours = ourServers[name];
    const played = await playAll(folder, { real, ours, realVersion: version, only: values.only });
    if (values.record) record(folder, played);
    faults += report(played, `${ours.name} and etcd ${version}`, values.all);
  }
  return faults > 0 ? 1 : 0;
}

/** Prints the comparison with one server, and returns the number of problems. */
function report(played: readonly Played[], compared: string, listsKnown: boolean): number {
  const faults = faultsOf(played);
  const known = played.filter((one) => !isAlike(one) && one.known !== undefined);
  for (const text of [...(listsKnown ? known.map(describe) : []), ...faults]) {
    process.stdout.write(`${text}\n\n`);
  }
  const alike = played.filter(isAlike);
  const withoutCors = alike.filter(({ real, ours }) => real !== ours).length;
  const counts = [
    `${alike.length - withoutCors} of ${played.length} responses are the same`,
    ...(withoutCors === 0 ? [] : [`${withoutCors} only lack the CORS header`]),
    `${known.length} differ for known reasons`,
  ];
  process.stdout.write(`${compared}: ${counts.join(', ')}.\n`);
  return faults.length;
}

try {
  process.exitCode = await main();
} catch (error) {
  process.stderr.write(`${parseArgsErrorMessage(error)}\nSee npm run answers -- --help\n`);
  process.exitCode = 2;
}
